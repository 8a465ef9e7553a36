package config

import (
	"fmt"

	"callboard/player/problem"
)

// Advice returns warnings about a valid file that a running broker does not repeat: settings that may be
// intended, and those that only other brokers' files can resolve.
func (c *Config) Advice() problem.List {
	k := &checks{c: c}
	if c.Registry.Mode == RegistryOne && len(c.Neighbours) > 0 && !c.Sets("registry.broker") {
		k.warn("neighbour", fmt.Sprintf("registry.broker is not set, so this broker sees only the robots of brokers that set it to %q; expected the same registry.broker on all brokers, or registry.mode = %q", c.Broker.ID, RegistryEvery))
	}
	k.suggestTurn()
	return k.problems
}
