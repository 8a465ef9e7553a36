package frame

import (
	"reflect"

	"callboard/bridge/overlay/api"
)

// Types assigns wire numbers to message types.
type Types map[uint64]reflect.Type

var messageTypes = Types{
	0:  reflect.TypeFor[api.SubscribeMessage](),
	1:  reflect.TypeFor[api.RefreshMessage](),
	2:  reflect.TypeFor[api.HeadMessage](),
	3:  reflect.TypeFor[api.UnsubscribeMessage](),
	4:  reflect.TypeFor[api.GoneMessage](),
	5:  reflect.TypeFor[api.NotifyMessage](),
	6:  reflect.TypeFor[api.FetchMessage](),
	7:  reflect.TypeFor[api.ReplayMessage](),
	8:  reflect.TypeFor[api.EventMessage](),
	9:  reflect.TypeFor[api.BrokenMessage](),
	10: reflect.TypeFor[api.LinkState](),
	11: reflect.TypeFor[api.RoutedMessage](),
	12: reflect.TypeFor[api.BulletinMessage](),
	13: reflect.TypeFor[api.KnownMessage](),
	14: reflect.TypeFor[api.QueuesMessage](),
	15: reflect.TypeFor[api.ForkMessage](),
	16: reflect.TypeFor[api.KeptMessage](),
	17: reflect.TypeFor[api.ReleaseMessage](),
}

// registryTypes are the bodies of a RoutedMessage.
var registryTypes = Types{
	0:  reflect.TypeFor[api.Register](),
	1:  reflect.TypeFor[api.RegisterAgain](),
	2:  reflect.TypeFor[api.Lookup](),
	3:  reflect.TypeFor[api.Sources](),
	4:  reflect.TypeFor[api.Refusals](),
	5:  reflect.TypeFor[api.Call](),
	6:  reflect.TypeFor[api.CallAnswer](),
	7:  reflect.TypeFor[api.Watch](),
	8:  reflect.TypeFor[api.Robots](),
	9:  reflect.TypeFor[api.Told](),
	10: reflect.TypeFor[api.TaskRequest](),
	11: reflect.TypeFor[api.TaskRenew](),
	12: reflect.TypeFor[api.TaskAccepted](),
	13: reflect.TypeFor[api.TaskAnswer](),
	14: reflect.TypeFor[api.TaskPoll](),
	15: reflect.TypeFor[api.TaskPolled](),
	16: reflect.TypeFor[api.TaskCancel](),
	17: reflect.TypeFor[api.TaskAck](),
	18: reflect.TypeFor[api.TaskServing](),
	19: reflect.TypeFor[api.TaskGive](),
	20: reflect.TypeFor[api.TaskStop](),
	21: reflect.TypeFor[api.TaskDone](),
	22: reflect.TypeFor[api.TaskTaken](),
	23: reflect.TypeFor[api.TaskProgress](),
	24: reflect.TypeFor[api.Recall](),
	25: reflect.TypeFor[api.Recalled](),
	26: reflect.TypeFor[api.Salvaged](),
}

// messages is the plan of everything that a frame can carry.
var messages = newPlans().union("message", messageTypes)
