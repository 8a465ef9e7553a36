package network

import (
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Edge is what comes to an edge from other brokers.
type Edge interface {
	Take(api.Message)
	Notified(*api.Reading, *api.KeyHit)
	HandOver(k api.Key, epoch api.Epoch, num uint64) []api.Item // Fetch
	Unsubscribed(api.Key)

	LookUpAll()
	OnRobots(api.BrokerID, *api.Robots)
	OnAlive(api.BrokerID)
	OnAskOther(api.BrokerID, *api.Watch)
	OnTold(*api.Told)
	OnRecalled(*api.Recalled)

	SetOf(api.Key) (set *api.SetChange, known uint64)
	KnownOf(api.Key) uint64
	ReviewWays()
}

// Source is what comes to a source from other brokers.
type Source interface {
	TakeInFrom(api.BrokerID, *api.SubscribeMessage) bool
	Fill(api.Key, api.Missing) // Subscribe, of a renewal
	Refreshed(api.BrokerID, *api.RefreshMessage)
	Unsubscribed(api.Key)
	HearOf(from api.BrokerID, k api.Key, epoch api.Epoch, number uint64, c protocol.Cursor) (ended bool)
	LinkForeign(neighbour api.BrokerID)

	OnWatch(api.BrokerID, *api.Watch)
	OnRecall(api.BrokerID, *api.Recall)

	EpochOf(api.Key) (epoch api.Epoch, num uint64, known bool)
}

// Registry is what comes to the registry, here or from other brokers.
type Registry interface {
	Take(from api.BrokerID, m api.RegistryMessage)
	Hear(from api.BrokerID, m api.Message) // what is flooded
	LinkUp(api.BrokerID)

	WhereIs(robot string) (to api.BrokerID, passesOn bool)
	AnsweredFrom(robot string, from api.BrokerID, found bool) (elsewhere bool)
	ReaderOf(robot string) (at api.BrokerID, known bool)
	AbsentRegistry() api.BrokerID
}

// Tasks is what other brokers say of tasks, or this one.
type Tasks interface {
	Take(api.BrokerID, api.RegistryMessage)
	Hear(api.BrokerID, *api.QueuesMessage)
	LinkUp(api.BrokerID)
}
