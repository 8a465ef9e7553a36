package blind

import (
	"hash/fnv"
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
		if r.Skips == nil {
			r.Skips = map[ClientID]Skip{}
		}
		r.Skips[IDOf(client)] = Skip{Ongoing: skipped.Ongoing, Windows: skipped.Conditions}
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
