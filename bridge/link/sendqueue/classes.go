package sendqueue

import (
	"bytes"

	"callboard/bridge/overlay/api"
)

// PosesRobot is the robot of the readings that carry poses and values to another broker's rules.
const PosesRobot = "*"

// UrgentMark starts the body of an urgent call, such as a hold, and of its answer. Any JSON reader skips it.
const UrgentMark = ' '

// CommandMark starts the body of an urgent call that carries a command to a robot, and of its answer.
const CommandMark = string(UrgentMark) + "\t"

// IsCommand reports whether a message carries a command to a robot, or its answer.
func IsCommand(message api.Message) bool {
	routed, isRouted := message.(*api.RoutedMessage)
	if !isRouted {
		return false
	}
	switch m := routed.Body.(type) {
	case *api.Call:
		return bytes.HasPrefix(m.Body, []byte(CommandMark))
	case *api.CallAnswer:
		return bytes.HasPrefix(m.Body, []byte(CommandMark))
	case *api.TaskRequest:
		return m.Robot != ""
	}
	return false
}

// laneID names messages that keep their order. Different lanes may overtake each other.
type laneID struct {
	kind   laneKind
	client string
	broker api.BrokerID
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

func isPoses(r *api.Reading) bool { return r != nil && r.Robot == PosesRobot }

func sequenceLane(k api.Key) laneID {
	return laneID{kind: sequence, client: k.Client, broker: k.Source}
}

func laneOf(message api.Message, size int) laneID {
	switch m := message.(type) {
	case *api.SubscribeMessage:
		return sequenceLane(m.Key)
	case *api.RefreshMessage:
		return sequenceLane(m.Key)
	case *api.HeadMessage:
		return sequenceLane(m.Key)
	case *api.ForkMessage:
		return sequenceLane(m.Key)
	case *api.UnsubscribeMessage:
		return sequenceLane(m.Key)
	case *api.GoneMessage:
		return sequenceLane(m.Key)
	case *api.FetchMessage:
		return sequenceLane(m.Key)
	case *api.EventMessage:
		return sequenceLane(m.Key)
	case *api.BrokenMessage:
		return sequenceLane(m.Key)
	case *api.BulletinMessage:
		return laneID{kind: rosters, broker: m.Broker}
	case *api.RoutedMessage:
		return routedLane(m, size)
	}
	return laneID{kind: registry}
}

func routedLane(routed *api.RoutedMessage, size int) laneID {
	switch m := routed.Body.(type) {
	case *api.Call:
		return callLane(laneID{kind: longCalls, broker: routed.From}, m.Body, size)
	case *api.CallAnswer:
		return callLane(laneID{kind: longAnswers, broker: routed.From}, m.Body, size)
	case *api.Watch:
		return laneID{kind: calls}
	case *api.Robots:
		if m.Version == 0 { // it only shows that the source is reachable
			return laneID{kind: calls}
		}
		return laneID{kind: rosters, broker: routed.From}
	case *api.Salvaged:
		return sequenceLane(m.Key)
	case *api.Recalled:
		return laneID{kind: snapshots, client: m.Asked.Key.Client, broker: routed.From}
	case *api.TaskRequest:
		if m.Robot != "" {
			return laneID{kind: commands, client: m.Client}
		}
	case *api.TaskServing:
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
func taskClient(body api.RegistryMessage) (client string, isTask bool) {
	switch m := body.(type) {
	case *api.TaskRequest:
		return m.Client, true
	case *api.TaskRenew:
		return m.Client, true
	case *api.TaskAccepted:
		return m.Client, true
	case *api.TaskAnswer:
		return m.Client, true
	case *api.TaskPoll:
		return m.Client, true
	case *api.TaskPolled:
		return m.Client, true
	case *api.TaskCancel:
		return m.Client, true
	case *api.TaskAck:
		return m.Client, true
	case *api.TaskServing:
		return m.Client, true
	case *api.TaskGive:
		return m.Client, true
	case *api.TaskStop:
		return m.Client, true
	case *api.TaskDone:
		return m.Client, true
	case *api.TaskTaken:
		return m.Client, true
	case *api.TaskProgress:
		if m.Asker != "" {
			return m.Asker, true
		}
		return m.Client, true
	}
	return "", false
}
