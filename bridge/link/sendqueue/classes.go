package sendqueue

import "callboard/bridge/overlay"

// PosesRobot is the robot of the readings that carry poses and values to another broker's rules.
const PosesRobot = "*"

// UrgentMark starts the body of an urgent call, such as a hold, and of its answer. Any JSON reader skips it.
const UrgentMark = ' '

// laneID names messages that keep their order. Different lanes may overtake each other.
type laneID struct {
	kind   laneKind
	client string
	broker overlay.BrokerID
}

type laneKind uint8

const (
	registry    laneKind = iota // registrations, lookups and all else
	calls                       // short calls and their answers, and polls
	commands                    // a client's commands with a key
	longCalls                   // of one broker
	longAnswers                 // of one broker
	barriers                    // calls and answers with the BarrierMark
	markedCalls                 // the long calls of one broker that have the UrgentMark
	rosters                     // of one source, with its bulletins
	snapshots                   // of one client and source
	sequence                    // of one client and source
	tasks                       // of one client
	serving                     // shows that a task's server is alive
)

func (id laneID) isUrgent() bool {
	switch id.kind {
	case calls, longCalls, longAnswers, markedCalls, commands, rosters:
		return true
	}
	return false
}

func isPoses(r *overlay.Reading) bool { return r != nil && r.Robot == PosesRobot }

func sequenceLane(k overlay.Key) laneID {
	return laneID{kind: sequence, client: k.Client, broker: k.Source}
}

func laneOf(message overlay.Message, size int) laneID {
	switch m := message.(type) {
	case *overlay.SubscribeMessage:
		return sequenceLane(m.Key)
	case *overlay.RefreshMessage:
		return sequenceLane(m.Key)
	case *overlay.HeadMessage:
		return sequenceLane(m.Key)
	case *overlay.ForkMessage:
		return sequenceLane(m.Key)
	case *overlay.UnsubscribeMessage:
		return sequenceLane(m.Key)
	case *overlay.GoneMessage:
		return sequenceLane(m.Key)
	case *overlay.FetchMessage:
		return sequenceLane(m.Key)
	case *overlay.EventMessage:
		return sequenceLane(m.Key)
	case *overlay.BrokenMessage:
		return sequenceLane(m.Key)
	case *overlay.BulletinMessage:
		return laneID{kind: rosters, broker: m.Broker}
	case *overlay.RoutedMessage:
		return routedLane(m, size)
	}
	return laneID{kind: registry}
}

func routedLane(routed *overlay.RoutedMessage, size int) laneID {
	switch m := routed.Body.(type) {
	case *overlay.Call:
		return callLane(laneID{kind: longCalls, broker: routed.From}, m.Body, size)
	case *overlay.CallAnswer:
		return callLane(laneID{kind: longAnswers, broker: routed.From}, m.Body, size)
	case *overlay.Watch:
		return laneID{kind: calls}
	case *overlay.Robots:
		if m.Version == 0 { // it only shows that the source is reachable
			return laneID{kind: calls}
		}
		return laneID{kind: rosters, broker: routed.From}
	case *overlay.Salvaged:
		return sequenceLane(m.Key)
	case *overlay.Recalled:
		return laneID{kind: snapshots, client: m.Asked.Key.Client, broker: routed.From}
	case *overlay.TaskRequest:
		if m.Robot != "" {
			return laneID{kind: commands, client: m.Client}
		}
	case *overlay.TaskServing:
		if !m.Away && !m.Closed { // those must follow the server's answers
			return laneID{kind: serving}
		}
	}
	if client, isTask := taskClient(routed.Body); isTask {
		return laneID{kind: tasks, client: client}
	}
	return laneID{kind: registry}
}

// callLane returns the lane of a call or answer. The first argument is that of a long one without a mark.
func callLane(long laneID, body []byte, size int) laneID {
	switch {
	case len(body) > 0 && body[0] == BarrierMark:
		return laneID{kind: barriers}
	case size <= longBytes:
		return laneID{kind: calls}
	case len(body) > 0 && body[0] == UrgentMark:
		return laneID{kind: markedCalls, broker: long.broker}
	}
	return long
}

// taskClient returns the client that sends or receives a message about a task.
func taskClient(body overlay.RegistryMessage) (client string, isTask bool) {
	switch m := body.(type) {
	case *overlay.TaskRequest:
		return m.Client, true
	case *overlay.TaskRenew:
		return m.Client, true
	case *overlay.TaskAccepted:
		return m.Client, true
	case *overlay.TaskAnswer:
		return m.Client, true
	case *overlay.TaskPoll:
		return m.Client, true
	case *overlay.TaskPolled:
		return m.Client, true
	case *overlay.TaskCancel:
		return m.Client, true
	case *overlay.TaskAck:
		return m.Client, true
	case *overlay.TaskServing:
		return m.Client, true
	case *overlay.TaskGive:
		return m.Client, true
	case *overlay.TaskStop:
		return m.Client, true
	case *overlay.TaskDone:
		return m.Client, true
	case *overlay.TaskTaken:
		return m.Client, true
	case *overlay.TaskProgress:
		if m.Asker != "" {
			return m.Asker, true
		}
		return m.Client, true
	}
	return "", false
}
