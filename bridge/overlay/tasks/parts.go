package tasks

import "callboard/bridge/overlay/api"

// Network is what tasks ask of the network.
type Network interface {
	Route(api.BrokerID, api.RegistryMessage)
	RouteFor(from, to api.BrokerID, body api.RegistryMessage)
	Tell(api.BrokerID, api.Message)
	Neighbours() []api.BrokerID
	Reachable() []api.BrokerID
	Reaches(api.BrokerID) bool
	Knows(api.BrokerID) bool
	HeardOf(api.BrokerID) api.Instant
	Others() []api.BrokerID
}

// Edge is what they ask of the edge: who has said hello on a connection.
type Edge interface {
	ClientOn(api.Conn) (client string, attachment uint64, anonymous, ok bool)
}

// Registry is what they ask of the registry: who reads a robot.
type Registry interface {
	WhereIs(robot string) (to api.BrokerID, passesOn bool)
	ReaderOf(robot string) (at api.BrokerID, known bool)
	AnsweredFrom(robot string, from api.BrokerID, found bool) (elsewhere bool)
}

// Source is what they ask of the source: whether it reads a robot, and since when.
type Source interface {
	ReadsRobot(string) bool
	CameWithin(robot string, d api.Duration) bool
}
