package config

import (
	"fmt"
	"strings"

	"callboard/internal/problem"
)

// Bounds of the table [store]: of the lease in s, of the copies of the stream.
const (
	minLease, maxLease = 0.5, 3600
	maxReplicas        = 5
	maxStreamName      = 200 // bytes; servers make files of that name
)

func (r *reader) store(t *table) *Store {
	s := &Store{Replicas: 1, Lease: 3}
	r.nats(t, &s.NATS)
	t.text("stream", &s.Stream)
	t.integer("replicas", &s.Replicas)
	t.seconds("lease", &s.Lease)
	return s
}

func (k *checks) store() {
	s := k.c.Store
	if s == nil {
		return
	}
	if s.Servers == nil {
		k.say("store", "names no server; expected nats = [\"nats://HOST:PORT\"]")
	} else {
		k.nats("store", s.NATS)
	}
	k.say("store.stream", streamProblem(s.Stream))
	k.within("store.replicas", s.Replicas, 1, maxReplicas, "servers")
	if n := len(s.Servers); s.Replicas == 1 && n > 1 {
		k.warn("store.replicas", fmt.Sprintf("is 1 though %d servers are listed, so losing one server can lose data; expected 3", n))
	}
	if !(s.Lease >= minLease && s.Lease <= maxLease) {
		k.say("store.lease", fmt.Sprintf("is %v; expected %v to %v s", s.Lease, minLease, maxLease))
	}
	if k.c.Standby.Side != "" {
		k.say("store", "conflicts with [standby]: a pair keeps its own copy; expected only one of them")
	}
}

// streamProblem returns what is wrong with the name of a stream of JetStream.
func streamProblem(name string) string {
	if !isBucketName(name) {
		return fmt.Sprintf("%q is not a valid stream name; expected up to %d letters, digits, - and _", problem.Short(name), maxStreamName)
	}
	return ""
}

// isBucketName reports whether a name can be a part of a bucket's.
func isBucketName(name string) bool {
	return name != "" && len(name) <= maxStreamName && !strings.ContainsFunc(name, func(r rune) bool { return !isBare(r) })
}

// defaultStream is the name of the stream of a broker: a dot cannot stand in one.
func defaultStream(id string) string { return "callboard-" + strings.ReplaceAll(id, ".", "_") }
