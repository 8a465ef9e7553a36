package brokerfeed

import (
	"slices"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/recording"
	"callboard/internal/sorting"
	"callboard/subscribe"
)

// brokerOf returns the ID of a source's broker, which outlasts the loss of its store.
func brokerOf(source string) string {
	id, _, _ := api.ParseSourceWord(source)
	return string(id)
}

// selectedRobots returns the known robots that the recording is to have, by name.
func (b *brokerSource) selectedRobots() (selected []*brokerRobot) {
	for _, name := range sorting.Keys(b.robots) {
		if subscribe.MatchesAny(b.asked[0].Robots, name) {
			selected = append(selected, b.robots[name])
		}
	}
	return selected
}

func (b *brokerSource) recordedRobots() []*brokerRobot {
	return slices.DeleteFunc(b.selectedRobots(), func(r *brokerRobot) bool { return !r.isRecorded })
}

// robotsAffectedBy returns the recorded robots that a broker's loss concerns. If none of its robots
// is known, the file cannot name them, so the loss counts against all.
func (b *brokerSource) robotsAffectedBy(broker string) []*brokerRobot {
	isOfBroker := func(r *brokerRobot) bool { return r.brokers[broker] }
	if !slices.ContainsFunc(b.selectedRobots(), isOfBroker) {
		return b.recordedRobots()
	}
	return slices.DeleteFunc(b.recordedRobots(), func(r *brokerRobot) bool { return !isOfBroker(r) })
}

func (b *brokerSource) markLoss(cause recording.LossCause, robots []*brokerRobot) {
	for _, r := range robots {
		b.tell(r, recording.Record{Kind: recording.Lost, Cause: cause})
	}
}

// markMissingEnd records from what time a broker's readings are missing. That time does not
// apply to the robots of other brokers, which stand in for unknown ones.
func (b *brokerSource) markMissingEnd(broker string, from time.Time) {
	for _, r := range b.robotsAffectedBy(broker) {
		loss := recording.Record{Kind: recording.Lost, Cause: recording.UnconfirmedEnd}
		if r.brokers[broker] {
			loss.MissingFrom = from
		}
		b.tell(r, loss)
	}
}

// markUnanswered records the robots that have been away from the start.
func (b *brokerSource) markUnanswered() {
	b.markLoss(recording.NoAnswer, slices.DeleteFunc(b.selectedRobots(), func(r *brokerRobot) bool { return r.isRecorded }))
}
