package frame

import (
	"reflect"

	"callboard/bridge/overlay"
)

// Types assigns wire numbers to message types. A number is never changed or reused.
type Types map[uint64]reflect.Type

var messageTypes = Types{
	0:  reflect.TypeFor[overlay.SubscribeMessage](),
	1:  reflect.TypeFor[overlay.RefreshMessage](),
	2:  reflect.TypeFor[overlay.HeadMessage](),
	3:  reflect.TypeFor[overlay.UnsubscribeMessage](),
	4:  reflect.TypeFor[overlay.GoneMessage](),
	5:  reflect.TypeFor[overlay.NotifyMessage](),
	6:  reflect.TypeFor[overlay.FetchMessage](),
	7:  reflect.TypeFor[overlay.ReplayMessage](),
	8:  reflect.TypeFor[overlay.EventMessage](),
	9:  reflect.TypeFor[overlay.BrokenMessage](),
	10: reflect.TypeFor[overlay.LinkState](),
	11: reflect.TypeFor[overlay.RoutedMessage](),
	12: reflect.TypeFor[overlay.BulletinMessage](),
	13: reflect.TypeFor[overlay.KnownMessage](),
	14: reflect.TypeFor[overlay.QueuesMessage](),
	15: reflect.TypeFor[overlay.ForkMessage](),
}

// registryTypes are the bodies of a RoutedMessage.
var registryTypes = Types{
	0:  reflect.TypeFor[overlay.Register](),
	1:  reflect.TypeFor[overlay.RegisterAgain](),
	2:  reflect.TypeFor[overlay.Lookup](),
	3:  reflect.TypeFor[overlay.Sources](),
	4:  reflect.TypeFor[overlay.Refusals](),
	5:  reflect.TypeFor[overlay.Call](),
	6:  reflect.TypeFor[overlay.CallAnswer](),
	7:  reflect.TypeFor[overlay.Watch](),
	8:  reflect.TypeFor[overlay.Robots](),
	9:  reflect.TypeFor[overlay.Told](),
	10: reflect.TypeFor[overlay.TaskRequest](),
	11: reflect.TypeFor[overlay.TaskRenew](),
	12: reflect.TypeFor[overlay.TaskAccepted](),
	13: reflect.TypeFor[overlay.TaskAnswer](),
	14: reflect.TypeFor[overlay.TaskPoll](),
	15: reflect.TypeFor[overlay.TaskPolled](),
	16: reflect.TypeFor[overlay.TaskCancel](),
	17: reflect.TypeFor[overlay.TaskAck](),
	18: reflect.TypeFor[overlay.TaskServing](),
	19: reflect.TypeFor[overlay.TaskGive](),
	20: reflect.TypeFor[overlay.TaskStop](),
	21: reflect.TypeFor[overlay.TaskDone](),
	22: reflect.TypeFor[overlay.TaskTaken](),
	23: reflect.TypeFor[overlay.TaskProgress](),
	24: reflect.TypeFor[overlay.Recall](),
	25: reflect.TypeFor[overlay.Recalled](),
	26: reflect.TypeFor[overlay.Salvaged](),
}

// messages is the plan of everything that a frame can carry.
var messages = newPlans().union("message", messageTypes)
