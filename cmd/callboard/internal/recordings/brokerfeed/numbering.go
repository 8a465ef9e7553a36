package brokerfeed

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// sampleInterval is the time between two questions for the last numbers while the recording runs.
const sampleInterval = time.Second

// minBacklog is the delay from which notifications are dated by the samples.
const minBacklog = 250 * time.Millisecond

// maxReplyTime exceeds the time for which a broker waits for the others. A slower reply may answer a
// question that was delayed or repeated, so it dates nothing.
const maxReplyTime = 6 * time.Second

// lastNumbers is a reply of the client's broker.
type lastNumbers struct {
	askedAt  time.Time
	took     time.Duration
	brokers  []node.Numbering
	unlisted []string // brokers that are reachable, but have not answered in time
}

// askForLastNumbers asks until ctx ends, since a broker that is unreachable may return.
func askForLastNumbers(ctx context.Context, client *callboard.Client, interval time.Duration, replies chan<- lastNumbers) {
	for ctx.Err() == nil {
		reply := lastNumbers{askedAt: time.Now()}
		list, unlisted, err := client.ListPartial(ctx, protocol.SequencesOf+client.ID())
		reply.took = time.Since(reply.askedAt)
		reply.unlisted = unlisted
		if err == nil && json.Unmarshal(list, &reply.brokers) == nil {
			select {
			case replies <- reply:
			case <-ctx.Done():
			}
		}
		select {
		case <-time.After(interval - time.Since(reply.askedAt)):
		case <-ctx.Done():
		}
	}
}

// sample is the last number that a source had assigned at some time between a question and its reply.
type sample struct {
	at         time.Time // of the question, by the recorder's clock
	answeredAt time.Time
	last       uint64
}

// stampedDevice identifies a device whose stamps are of one clock.
type stampedDevice struct {
	robot, interf string
	index         int
}

// datedStamp is the stamp of a reading in s, and its log time.
type datedStamp struct {
	stamp  float64
	logged time.Time
}

// sourceHistory dates the notifications of one source. The replies that it gets its samples from
// overtake a backlog, so they show between which times a late notification was numbered.
type sourceHistory struct {
	samples    []sample  // from the latest one that is not ahead of the received notifications
	logged     time.Time // of the latest event
	hasBacklog bool
	isDelayed  bool // at the latest event, it had a backlog, or its replies were overdue
	latest     map[stampedDevice]datedStamp
}

// add takes a new sample, and drops those that the received notifications have passed.
func (h *sourceHistory) add(s sample, received uint64) {
	h.samples = append(h.samples, s)
	for len(h.samples) > 1 && h.samples[1].last <= received {
		h.samples = h.samples[1:]
	}
}

// reaching returns the index of the first sample that has reached a number, or -1.
func (h *sourceHistory) reaching(seq uint64) int {
	return slices.IndexFunc(h.samples, func(s sample) bool { return s.last >= seq })
}

// hasArrivedUpTo reports whether all notifications that were numbered up to a time have arrived.
func (h *sourceHistory) hasArrivedUpTo(t time.Time, received uint64) bool {
	return slices.ContainsFunc(h.samples, func(s sample) bool { return s.at.After(t) && s.last <= received })
}

// boundsOf returns the times between which a notification would have arrived without a backlog. Estimates are
// less exact than a prompt arrival, so they begin only once a delay is certain, or the source's replies are overdue.
func (h *sourceHistory) boundsOf(seq uint64, arrivedAt time.Time) (earliest, latest time.Time) {
	latest = arrivedAt
	for _, s := range h.samples {
		if s.last >= seq {
			latest = earlier(latest, s.answeredAt)
			break
		}
		earliest = s.at
	}
	isOverdue := !earliest.IsZero() && latest.Sub(earliest) > sampleInterval+minBacklog
	isOvertaken := latest.Before(arrivedAt)
	h.hasBacklog = isOvertaken && (h.hasBacklog || arrivedAt.Sub(latest) > minBacklog)
	h.isDelayed = h.hasBacklog || isOverdue
	if !h.isDelayed {
		return arrivedAt, arrivedAt
	}
	return earliest, latest
}

// date returns the time within some bounds at which a reading would have arrived, if its delay had
// stayed that of its device's previous one.
func (h *sourceHistory) date(n *callboard.Notification, earliest, latest time.Time) time.Time {
	device := stampedDevice{n.Robot, n.Interface, n.Index}
	previous, hasPrevious := h.latest[device]
	logged := latest
	if step := n.Time - previous.stamp; hasPrevious && step >= 0 && step < latest.Sub(previous.logged).Seconds() {
		logged = later(earliest, previous.logged.Add(time.Duration(step*float64(time.Second))))
	}
	h.latest[device] = datedStamp{n.Time, logged}
	return logged
}

// numberedAt estimates when the source assigned a number. It reports false if no sample has reached that number.
func (h *sourceHistory) numberedAt(seq uint64) (time.Time, bool) {
	i := h.reaching(seq)
	if i < 0 {
		return time.Time{}, false
	}
	after := h.samples[i]
	if i == 0 {
		return after.at, true
	}
	before := h.samples[i-1]
	share := float64(seq-before.last) / float64(after.last-before.last)
	return before.at.Add(time.Duration(share * float64(after.at.Sub(before.at)))), true
}

// takeSamples keeps the numbers of a reply.
func (b *brokerSource) takeSamples(reply lastNumbers) {
	if reply.took > maxReplyTime {
		return
	}
	session := b.client.State().Session
	at := b.notAfterStop(reply.askedAt)
	for _, answer := range reply.brokers {
		for _, sequence := range answer.Sequences {
			if sequence.Session == session {
				b.historyOf(sequence.Source).add(sample{at, reply.askedAt.Add(reply.took), sequence.Last}, b.received[sequence.Source])
			}
		}
	}
}

func (b *brokerSource) historyOf(source string) *sourceHistory {
	if b.histories[source] == nil {
		b.histories[source] = &sourceHistory{latest: map[stampedDevice]datedStamp{}}
	}
	return b.histories[source]
}

// logTimeOf returns the log time of an event's records. A query judges sensors and compares worlds by
// that time, so a backlog would make its own robots seem late, and all others seem to end early.
func (b *brokerSource) logTimeOf(event callboard.Event, arrivedAt time.Time) time.Time {
	source, _ := placeOf(event)
	if source == "" {
		return b.notAfterStop(arrivedAt)
	}
	history := b.historyOf(source)
	next := b.received[source] + 1 // also for an event without a number, which precedes that notification
	logged, latest := history.boundsOf(next, arrivedAt)
	if n, isNotification := event.(*callboard.Notification); isNotification {
		logged = history.date(n, logged, latest)
	} else if logged.IsZero() {
		logged = latest
	}
	history.logged = b.notAfterStop(later(history.logged, logged))
	return history.logged
}

// completeUntil returns the time up to which a source's notifications have arrived, or zero if that is unknown.
func (b *brokerSource) completeUntil(source string) time.Time {
	history := b.historyOf(source)
	if numberedAt, isKnown := history.numberedAt(b.received[source] + 1); isKnown {
		return numberedAt
	}
	if len(history.samples) == 0 {
		return history.logged
	}
	return later(history.logged, history.samples[len(history.samples)-1].at)
}

// notAfterStop limits a time to the end of the recording, since no reading after that is recorded.
func (b *brokerSource) notAfterStop(t time.Time) time.Time {
	if b.stoppedAt.IsZero() {
		return t
	}
	return earlier(t, b.stoppedAt)
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
