package overlaytest

import (
	"slices"

	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
)

// congestion makes a way send what the queue of a slow link chooses.
type congestion struct {
	waiting      *sendqueue.Queue
	messageBytes int // of each message without readings
	roundBytes   int
}

func (g *congestion) reset() {
	g.waiting = sendqueue.New(sendqueue.Config{Size: func(api.Message) int { return g.messageBytes }})
}

// congest makes a way slow, also for the frames that are on it.
func (w *way) congest(messageBytes, roundBytes int) {
	w.congestion = &congestion{messageBytes: messageBytes, roundBytes: roundBytes}
	w.congestion.reset()
	for _, f := range w.queue[w.first:] {
		w.congestion.waiting.Add(f.messages, 0)
	}
}

// congestAtRandom makes most ways slow. Their messages are short, end a lane's turn, or count as long.
func (c *cluster) congestAtRandom() {
	for _, w := range c.ways {
		if c.choice.Intn(4) > 0 {
			w.congest(pick(c.choice, []int{64, 1500, 10_000}), pick(c.choice, []int{1, 1, 500}))
		}
	}
}

// takeRound returns the next round as a frame. The frames that were put count as in flight
// until all their messages have left.
func (w *way) takeRound() frame {
	round, err := w.congestion.waiting.Take(w.congestion.roundBytes)
	if err != nil {
		failf("%v", err)
	}
	f := *w.next()
	f.messages = round.Messages
	if w.congestion.waiting.IsEmpty() {
		w.lose()
	}
	return f
}

func replacesReadings(m api.Message) bool {
	replay, isReplay := m.(*api.ReplayMessage)
	return isReplay && slices.ContainsFunc(replay.Items, func(it api.Item) bool { return it.IsReplaced })
}

// noteRound notes which readings a congested way has replaced or split.
func (c *cluster) noteRound(messages []api.Message) {
	if slices.ContainsFunc(messages, replacesReadings) {
		c.marks["replaced on a link"]++
	}
	seen := map[float64]bool{}
	for _, m := range messages {
		notify, isNotify := m.(*api.NotifyMessage)
		if !isNotify {
			continue
		}
		time := notify.Reading.Time
		if seen[time] {
			c.splitReadings[time] = true
		}
		seen[time] = true
	}
}
