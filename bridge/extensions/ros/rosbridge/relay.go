package rosbridge

import (
	"sync"

	"callboard/bridge/extensions/ros/messages"
)

const (
	maxRelayed      = 64 << 10 // bytes of a client's message, as it is published
	maxEncoded      = 1 << 20  // bytes of it in all formats
	maxClientTopics = 10_000   // of one broker
	maxLatched      = 16 << 20 // bytes of their latched messages
	maxMail         = 1000     // messages that wait for one subscriber; maxHeld bounds their bytes
)

// relay carries the topics that clients publish to each other. Its lock may be taken
// under a client's.
type relay struct {
	mu        sync.Mutex
	topics    map[string]*relayTopic         // that are advertised, by absolute name
	listeners map[string]map[*stream]*client // by absolute name
	latched   int                            // bytes
}

type relayTopic struct {
	kind       *messages.Type
	publishers int
	latched    *post
	latcher    *advertisement // that published it
}

// post is a published message in every format. It is immutable.
type post struct {
	kind   *messages.Type
	bodies [messages.AllFormats][]byte
	bytes  int
}

// mailbox holds the posts that wait for a client. The relay's lock guards it.
type mailbox struct {
	letters        []letter
	bytes, dropped int
}

type letter struct {
	to *stream
	*post
}

// mailDue says that a client's mailbox is no longer empty.
type mailDue struct{}

// Op names it for metrics.
func (*mailDue) Op() string { return "relayed" }

func newPost(kind *messages.Type, m messages.Message) (*post, error) {
	p := &post{kind: kind}
	for f := range messages.AllFormats {
		p.bodies[f] = kind.Append(nil, f, m)
		if p.bytes += len(p.bodies[f]); p.bytes > maxEncoded {
			return nil, wrong("msg: too large once omitted fields are filled in; expected at most %d bytes in all encodings", maxEncoded)
		}
	}
	return p, nil
}

// advertise adds a publisher to a topic.
func (r *relay) advertise(name string, kind *messages.Type) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.topics[name]
	switch {
	case t != nil && t.kind != kind:
		return wrong("type: %q; topic %s is %s", kind.Name, name, t.kind.Name)
	case t == nil && len(r.topics) >= maxClientTopics:
		return wrong("clients have advertised %d topics at this broker; expected fewer", len(r.topics))
	case t == nil:
		t = &relayTopic{kind: kind}
		r.topics[name] = t
	}
	t.publishers++
	return nil
}

// unadvertise removes a publisher and its latched message.
func (r *relay) unadvertise(name string, a *advertisement) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.topics[name]
	if t.latcher == a {
		r.unlatch(t)
	}
	if t.publishers--; t.publishers == 0 {
		delete(r.topics, name)
	}
}

func (r *relay) unlatch(t *relayTopic) {
	if t.latched != nil {
		r.latched -= t.latched.bytes
	}
	t.latched, t.latcher = nil, nil
}

// listen adds a subscriber, who gets the latched message.
func (r *relay) listen(c *client, s *stream) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.listeners[s.bare] == nil {
		r.listeners[s.bare] = map[*stream]*client{}
	}
	r.listeners[s.bare][s] = c
	if t := r.topics[s.bare]; t != nil && t.latched != nil && c.mail.put(letter{s, t.latched}) {
		c.conn.Send(&mailDue{})
	}
}

// ignore removes a subscriber, if it is one.
func (r *relay) ignore(s *stream) {
	if !s.relayed {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if delete(r.listeners[s.bare], s); len(r.listeners[s.bare]) == 0 {
		delete(r.listeners, s.bare)
	}
}

// publish queues a post for the topic's subscribers, and counts them.
func (r *relay) publish(name string, a *advertisement, p *post) (subscribers int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for s, c := range r.listeners[name] {
		if c.mail.put(letter{s, p}) {
			c.conn.Send(&mailDue{})
		}
	}
	if t := r.topics[name]; a.latch {
		if r.unlatch(t); r.latched+p.bytes > maxLatched {
			err = wrong("topic %s: the message was relayed but not latched; latched messages may take %d bytes in all", name, maxLatched)
		} else {
			t.latched, t.latcher, r.latched = p, a, r.latched+p.bytes
		}
	}
	return len(r.listeners[name]), err
}

// put adds a letter, drops the oldest beyond the limits, and reports whether the mailbox was empty.
func (m *mailbox) put(l letter) (first bool) {
	first = len(m.letters) == 0
	m.letters, m.bytes = append(m.letters, l), m.bytes+l.bytes
	for len(m.letters) > maxMail || m.bytes > maxHeld {
		m.bytes -= m.letters[0].bytes
		m.letters[0], m.letters = letter{}, m.letters[1:]
		m.dropped++
	}
	return first
}

// collect empties a client's mailbox.
func (r *relay) collect(c *client) (mail mailbox) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mail, c.mail = c.mail, mailbox{}
	return mail
}

// typeOf returns the type of an advertised topic, or nil.
func (r *relay) typeOf(name string) *messages.Type {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.topics[name]; t != nil {
		return t.kind
	}
	return nil
}

// names returns the advertised topics.
func (r *relay) names() (all []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name := range r.topics {
		all = append(all, name)
	}
	return all
}
