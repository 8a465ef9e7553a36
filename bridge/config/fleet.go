package config

import (
	"fmt"
	"reflect"

	"callboard/internal/problem"
)

// Fleet is the table [pool]: brokers of one name share out the Player servers that a
// bucket of NATS lists.
type Fleet struct {
	NATS            // default: as in [store]
	Name     string // required
	Replicas int    // how many servers keep the bucket, if it is made; default: as in [store], else 1
}

// pool reads the table [pool], after [store].
func (r *reader) pool(document *table, c *Config) {
	document.sub("pool", func(t *table) { c.Fleet = r.fleet(t, c.Store) })
}

// fleet reads the table. store is nil if there is none.
func (r *reader) fleet(t *table, store *Store) *Fleet {
	f := &Fleet{Replicas: 1}
	if _, own := t.keys["nats"]; store != nil && !own {
		f.NATS, f.Replicas = store.NATS, store.Replicas
		f.MaxBytes = 0 // NATS reserves the whole limit, and a fleet needs far less than a store
	}
	r.nats(t, &f.NATS)
	t.text("name", &f.Name)
	t.integer("replicas", &f.Replicas)
	return f
}

func (k *checks) fleet() {
	f, store := k.c.Fleet, k.c.Store
	if f == nil {
		return
	}
	const key = "pool"
	k.say(key+".name", FleetNameProblem(f.Name))
	switch {
	case store != nil && sameConnection(f.NATS, store.NATS): // what is wrong with it has been said
		k.say(key+".max_bytes", NATSMaxBytesProblem(f.MaxBytes))
	case f.Servers == nil:
		k.say(key, "names no server; expected nats = [\"nats://HOST:PORT\"], here or in [store]")
	default:
		k.nats(key, f.NATS)
	}
	if store == nil || f.Replicas != store.Replicas {
		k.within(key+".replicas", f.Replicas, 1, maxReplicas, "servers")
	}
	if k.c.Standby.Side != "" {
		k.say(key, "conflicts with [standby]: both sides of a pair read the same robots; expected only one of them")
	}
	if k.c.Gateway.Listen != "" {
		k.warn(key, "its robots have no port at the gateway, since they move; expected [[player]] for robots that Player programs use")
	}
	if len(k.c.Neighbours) > 0 && k.c.Registry.Broker != "" {
		k.warn(key, fmt.Sprintf("programs do not find robots that move while broker %s is down; expected registry.mode = %q", k.c.Registry.Broker, RegistryEvery))
	}
}

func sameConnection(a, b NATS) bool {
	a.MaxBytes = b.MaxBytes
	return reflect.DeepEqual(a, b)
}

// FleetNameProblem returns what is wrong with the name of a fleet; "" if nothing is.
func FleetNameProblem(name string) string {
	if !isBucketName(name) {
		return fmt.Sprintf("%q is not a valid pool name; expected up to %d letters, digits, - and _", problem.Short(name), maxStreamName)
	}
	return ""
}

// Check completes a Player server that is in no configuration, and returns what is wrong
// with it.
func (p *Player) Check() error {
	p.complete()
	k := &checks{c: &Config{}}
	k.player("player", *p)
	if p.Simulation != nil {
		k.say("player.simulation", addressProblem(p.Simulation.Address, false))
	}
	for _, address := range p.Ports.Addresses() {
		k.say("player.ports", addressProblem(address, false))
	}
	return k.problems.Err()
}
