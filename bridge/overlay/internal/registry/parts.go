// Package registry finds the brokers that read robots and the edges that clients are attached to.
// Central implements mode one, and Flooded mode every. Like the overlay, it is a pure state machine.
package registry

import "callboard/bridge/overlay/api"

// Edge receives the registry's answers and news.
type Edge interface {
	LookUpAll()
	OnSources(*api.Sources)
	AppearedAt(api.SourceBroker, api.Advertisement) // Sources, of a new robot
	AttachedAt(client string, newest api.Epoch)     // Sources, of a newer attachment
	OnRobots(api.BrokerID, *api.Robots)
	OnKnown(api.BrokerID, *api.Robots) // Robots, as a bulletin has them

	PlaceOf(client string) (place api.ClientPlace, isHere bool)
}

// Source describes this broker's robots, and learns which of them are refused.
type Source interface {
	Registration(whole bool) *api.Register
	RobotsSince(version uint64) *api.Robots
	Present() api.Stamp
	TellWatchers()
	HastenRegister()
	OnRefusals(*api.Refusals)
}

// Network carries the registry's messages to other brokers.
type Network interface {
	Route(api.BrokerID, api.RegistryMessage)
	Tell(api.BrokerID, api.Message)
	Neighbours() []api.BrokerID

	Reaches(api.BrokerID) bool
	Reachable() []api.BrokerID
	LinkStates() []api.LinkState
}
