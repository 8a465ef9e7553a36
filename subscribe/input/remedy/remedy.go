// Package remedy holds the advice that rules and subscriptions give for the same blind causes.
package remedy

// The values of condition.Lack.Why for a sensor.
const (
	Missing = "it is missing since a reconnect; if it was removed, use `send ROBOT forget`"
	Late    = "it has been late since a reconnect or a step of the clock; only if it has no real delay, use `send ROBOT forget`"
	Echoed  = "its gateway cannot show whether it is really late; move the rule to the gateway's broker; " +
		"only if it has no real delay, use `send ROBOT forget`"
)

// The condition.Lack.Why for a missing topic in a namespace.
const (
	ForeignTopic   = "if it belongs to a robot of another bridge or bag, read it inside `other(\"ROBOT\", ...)`"
	ForbiddenTopic = "if it belongs to another robot, use a token for all robots"
)
