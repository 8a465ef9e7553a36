package api

// counters are numbers that are compared with the highest.
type counters struct{ max uint64 }

// maxAhead is how far above the present time in µs a number may be that another
// counts: attachments, revisions, stamps, versions, and numbers of notifications.
// Those who take the time stay below it whatever the clock here says, and nobody
// can bring a counter to its end by one message: there are as many numbers again
// to count on with, all exact in JSON until the year 2112.
const maxAhead = 1 << 52

// MaxCounter is the highest number that is taken from a client, another broker or
// the store.
func MaxCounter(now Instant) uint64 { return maxAhead + uint64(max(now, 0)) }

func (c *counters) number(all ...uint64) {
	for _, n := range all {
		c.max = max(c.max, n)
	}
}

func (c *counters) stamp(s Stamp) { c.number(uint64(max(s, 0))) }

func (c *counters) epoch(e Epoch) { c.number(e.Attachment, e.Revision) }

func (c *counters) session(s Session) { c.epoch(Epoch(s)) }

func (c *counters) key(k *Key) {
	c.session(k.Session)
	c.stamp(k.Stamp)
}

func (c *counters) availability(all []Availability) {
	for i := range all {
		c.number(all[i].Changed, all[i].Gone, all[i].Dropped)
	}
}

// Counted reports whether nothing in a message is above the highest number that
// can have been counted to.
func Counted(m Message, now Instant) bool {
	var c counters
	switch m := m.(type) {
	case *NotifyMessage:
		for i := range m.Hits {
			h := &m.Hits[i]
			c.key(&h.Key)
			c.number(h.Seq, h.Attachment, h.Revision, h.Incarnation)
		}
	case *SubscribeMessage:
		c.key(&m.Key)
		c.epoch(m.Epoch)
		c.number(m.Num, m.Known)
		if m.Set != nil {
			for i := range m.Set.Put {
				c.epoch(m.Set.Put[i].Since)
			}
		}
	case *RefreshMessage:
		c.key(&m.Key)
		c.epoch(m.Epoch)
		c.number(m.Num, m.Known)
	case *HeadMessage:
		c.key(&m.Key)
		c.number(m.Last)
	case *ForkMessage:
		c.key(&m.Key)
		c.number(m.From.Seq, m.Incarnation)
	case *UnsubscribeMessage:
		c.key(&m.Key)
	case *GoneMessage:
		c.key(&m.Key)
		c.stamp(m.Stamp)
	case *FetchMessage:
		c.key(&m.Key)
		c.epoch(m.Epoch)
		c.number(m.Num)
	case *ReplayMessage:
		c.key(&m.Key)
		for i := range m.Items {
			c.item(&m.Items[i])
		}
	case *EventMessage:
		c.key(&m.Key)
		c.epoch(m.Set)
	case *BrokenMessage:
		c.key(&m.Key)
		if m.Link != nil {
			c.number(m.Link.Number)
		}
	case *LinkState:
		c.number(m.Number)
	case *QueuesMessage:
		c.number(m.Number)
	case *BulletinMessage:
		c.stamp(m.Stamp)
		c.number(m.From, m.Version, m.StatesVersion)
		c.availability(m.States)
		for i := range m.Clients {
			c.number(m.Clients[i].Attachment)
		}
	case *KnownMessage:
		for _, k := range m.Brokers {
			c.number(k.Version)
		}
	case *RoutedMessage:
		c.body(m.Body)
	}
	return c.max <= MaxCounter(now)
}

func (c *counters) item(it *Item) {
	c.number(it.From, it.To, it.Incarnation)
	c.epoch(it.Set)
}

func (c *counters) body(m RegistryMessage) {
	switch m := m.(type) {
	case *Register:
		c.stamp(m.Stamp)
		c.number(m.Version, m.Refusals)
	case *RegisterAgain:
		c.number(m.Version)
	case *Refusals:
		c.number(m.Version)
	case *Lookup:
		for i := range m.Clients {
			l := &m.Clients[i]
			c.session(l.Session)
			c.number(l.Attachment, l.Version)
		}
	case *Sources:
		for i := range m.Clients {
			s := &m.Clients[i]
			c.session(s.Session)
			c.number(s.Version)
			c.epoch(s.Newest)
			for _, source := range s.Sources {
				c.stamp(source.Stamp)
			}
		}
	case *Watch:
		c.number(m.Version)
	case *Robots:
		c.number(m.From, m.Version)
		c.availability(m.Robots)
	case *Recalled:
		c.number(m.Last, m.Incarnation)
	case *Salvaged:
		c.key(&m.Key)
		c.item(&m.Item)
	case *TaskRequest:
		c.number(m.Attachment)
	case *TaskPoll:
		c.number(m.Attachment)
	case *TaskServing:
		c.number(m.Attachment, m.Number)
	case *Told:
		c.session(m.Session)
		c.number(m.Attachment)
		for _, source := range m.Named {
			c.stamp(source.Stamp)
		}
	}
}

// CountedRecord is the same of what the store has.
func CountedRecord(r Record, now Instant) bool {
	var c counters
	switch r := r.(type) {
	case *StampRecord:
		c.stamp(r.Stamp)
	case *SessionRecord:
		c.session(r.Session)
		c.epoch(r.Epoch)
	case *RosterRecord:
		c.number(r.Version)
	case *SubscriptionRecord:
		c.number(r.Born)
	case *EntryRecord:
		c.key(&r.Key)
		c.epoch(r.Epoch)
		c.number(r.Set, r.Next, r.Num, uint64(r.Handle))
	case *EntrySubscription:
		c.number(r.Born)
	case *GivenRecord:
		for i := range r.Hits {
			c.number(r.Hits[i].Seq, r.Hits[i].Revision)
		}
	case *AckedRecord:
		c.number(r.Num)
	case *GapRecord:
		c.number(r.From, r.To)
	case *PassedRecord:
		c.number(r.From, r.To)
	case *TaskRecord:
		c.number(r.Number, r.Attachment)
	}
	return c.max <= MaxCounter(now)
}
