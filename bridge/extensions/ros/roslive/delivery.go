package roslive

import (
	"time"

	"callboard/player"
	"callboard/player/server"
)

const (
	// A message shows for this long that its topic has a publisher, which the graph may not list yet.
	proofOfLife = time.Second
	// A ROS 1 bridge polls the graph up to 5 s apart.
	longestGraphLag = 6 * time.Second
	// dropWarning is the status with which foxglove_bridge 0.8 reports that it discards messages.
	dropWarning = "Send buffer limit reached"
)

// delivery says whether the latest message of a followed topic is still its publisher's latest.
type delivery struct {
	isUnlisted bool      // the graph lists no publisher
	heardAt    time.Time // of the latest prompt message since then
	isSilent   bool      // it has no publisher, as far as is known

	mayHaveLost  bool // a message after the latest one
	needsRefetch bool // a new subscription may bring that message
}

// takeMessage follows a valid message. A late one may be from a publisher that has since exited.
func (d *delivery) takeMessage(now time.Time, isLate bool) {
	d.mayHaveLost = false
	d.needsRefetch = false
	if d.isUnlisted && !isLate {
		d.heardAt = now
	}
}

// takeGraph follows the graph. The last message of one publisher says nothing about the next one.
func (d *delivery) takeGraph(now time.Time, isUnlisted bool) {
	if d.isUnlisted && !isUnlisted {
		if now.Sub(d.heardAt) > longestGraphLag {
			d.noteLoss()
		}
		d.heardAt = time.Time{}
	}
	d.isUnlisted = isUnlisted
	d.isSilent = isUnlisted && now.Sub(d.heardAt) > proofOfLife
}

func (d *delivery) noteLoss() {
	d.mayHaveLost = true
	d.needsRefetch = true
}

// lacksPublisher reports whether the bridge shows that nothing publishes a topic. A graph that has
// never mentioned the topic shows nothing: the first one of foxglove_bridge 3 is empty.
func (l *link) lacksPublisher(t *topic) bool {
	if t.mapped.IsStatic() {
		return false
	}
	publishers, subscribers, _ := l.conn.Nodes(t.name)
	isInGraph := t.hadPublisher || len(subscribers) > 0
	return !l.isOffered(t) || isInGraph && len(publishers) == 0
}

// reviewDeliveries is called regularly. It subscribes again one call after a loss, so that a topic
// which repeats its messages is not interrupted.
func (l *link) reviewDeliveries() {
	l.mu.Lock()
	defer l.mu.Unlock()
	pingedAt := l.conn.opened.Add(time.Duration(l.conn.answered.Load()))
	hasLost := l.backlog.review(l.conn.Late(), pingedAt)
	for _, t := range l.topics {
		if t.delivery.needsRefetch && !l.backlog.hidesEvents() {
			t.delivery.needsRefetch = false
			l.resubscribe(t)
		}
		if hasLost && (t.followed || t.mapped.IsStatic()) {
			t.delivery.noteLoss()
		}
		l.reviewDelivery(t)
	}
}

// resubscribe makes the bridge send a latched message again.
func (l *link) resubscribe(t *topic) {
	_ = l.conn.Unsubscribe(t.channel) // a failed write ends the connection
	l.subscribe(t)
}

// reviewDelivery brings the devices of a topic up to date with the graph and the backlog.
func (l *link) reviewDelivery(t *topic) {
	if !t.followed {
		return
	}
	wasSilent := t.delivery.isSilent
	t.delivery.takeGraph(time.Now(), l.lacksPublisher(t))
	l.annotateTopic(t)
	if !wasSilent || t.delivery.isSilent || t.delivery.mayHaveLost {
		return
	}
	for _, p := range l.ports { // only the graph was slow, but the silence has ended the message's states
		l.repeatLatest(p, t)
	}
}

// repeatLatest sends a topic's latest message to a robot's device, if that is open.
func (l *link) repeatLatest(p *port, t *topic) {
	if t.latest != nil && p.open[t.index] {
		l.readings = l.live.Repeat(l.readings[:0], t.mapped, p.topics[t.index], t.latestReceived, t.latest)
		l.publish()
	}
}

// publishDoubted is publish for a message of a topic that has no publisher, or may have lost one.
// The doubt ends only after the message, so that the previous one is never current in between.
func (l *link) publishDoubted(t *topic) {
	if t.delivery.isSilent {
		t.delivery.isSilent = false
		t.delivery.mayHaveLost = true
		l.annotateTopic(t)
	}
	l.publish()
	t.delivery.takeMessage(time.Now(), l.backlog.hidesEvents())
	l.reviewDelivery(t)
}

// annotateTopic passes a topic's delivery on to its open devices.
func (l *link) annotateTopic(t *topic) {
	for _, p := range l.ports {
		if d := p.topics[t.index]; d != nil && p.open[t.index] {
			server.Annotate(p.pub, d.Addr, l.annotationOf(t, p.descriptions[t.index]))
		}
	}
}

func (l *link) annotationOf(t *topic, description *player.Topic) player.Annotation {
	a := player.Annotation{Topic: description}
	switch {
	case !t.followed:
	case t.delivery.isSilent:
		a.Silent = true
	case l.backlog.hidesEvents():
		a.Unreported = player.UnreportedQueued
	case t.delivery.mayHaveLost:
		a.Unreported = player.UnreportedLost
	}
	return a
}
