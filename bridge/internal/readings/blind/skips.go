package blind

import (
	"hash/fnv"
	"maps"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// Skip is how a skip makes one client's subscriptions blind for a robot.
type Skip struct {
	Ongoing bool     `json:"ongoing,omitempty"` // all of them are
	Windows []uint64 `json:"windows,omitempty"` // otherwise those with these digests, sorted
}

// What subscriptions lack during a skip and after it.
var (
	skippedTests  = condition.Lack{Cause: condition.Failed, Of: "matching fell behind, so this client is skipped; use fewer or cheaper conditions and selected values"}
	skippedWindow = condition.Lack{Cause: condition.Failed, Of: "a window reaches back to readings that were skipped"}
)

// ClientID identifies a client in Robot.Skips. It is never 0.
type ClientID uint64

// IDOf returns the ClientID for the name by which all brokers know a client.
func IDOf(client string) ClientID {
	h := fnv.New64a()
	h.Write([]byte(client))
	return ClientID(h.Sum64() | 1)
}

// IdentifyClients sets a robot's Skips from SkippedKeys. clientOf reports false for a key that has ended.
func IdentifyClients(r *Robot, clientOf func(subscribe.Key) (string, bool)) {
	for key, skipped := range r.SkippedKeys {
		client, known := clientOf(key)
		if !known {
			continue
		}
		skip := Skip{Ongoing: skipped.Ongoing}
		if !skip.Ongoing {
			skip.Windows = skipped.Conditions
		}
		if r.Skips == nil {
			r.Skips = map[ClientID]Skip{}
		}
		r.Skips[IDOf(client)] = skip
	}
}

// skipLack returns what a client's subscription lacks because of a skip.
func (r *Robot) skipLack(client ClientID, sub *subscribe.Subscription) condition.Lack {
	skip, ok := r.Skips[client]
	if !ok {
		return condition.Lack{}
	}
	if skip.Ongoing {
		return skippedTests
	}
	if _, isBlind := slices.BinarySearch(skip.Windows, sub.Digest()); isBlind {
		return skippedWindow
	}
	return condition.Lack{}
}

// maxSkippedFailures bounds the failures that SkipsAsFailures adds to one answer.
const maxSkippedFailures = 8192

// SkipsAsFailures returns the changes for a broker that does not know Robot.Skips. That can only
// be told of conditions, whichever client has them.
func (c Changes) SkipsAsFailures() Changes {
	const message = "skipped by overload"
	c.Robots = slices.Clone(c.Robots)
	for i := range c.Robots {
		r := &c.Robots[i]
		var digests []uint64
		for _, key := range slices.Sorted(maps.Keys(r.SkippedKeys)) {
			digests = append(digests, r.SkippedKeys[key].Conditions...)
		}
		if len(digests) == 0 {
			continue
		}
		failures := map[uint64]string{}
		for _, d := range digests[:min(len(digests), max(1, maxSkippedFailures/len(c.Robots)))] {
			failures[d] = message
		}
		maps.Copy(failures, r.Failures)
		r.Failures = failures
	}
	return c
}
