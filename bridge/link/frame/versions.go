package frame

import "fmt"

// Versions is an inclusive range of protocol versions.
type Versions struct{ Oldest, Newest uint64 }

// Negotiate returns the highest version in both ranges. A peer that states no oldest version
// speaks only its newest.
func (v Versions) Negotiate(peer Versions) (uint64, error) {
	if peer.Oldest == 0 {
		peer.Oldest = peer.Newest
	}
	common := min(v.Newest, peer.Newest)
	if common < max(v.Oldest, peer.Oldest) {
		// Both ends log this text, so the advice names neither "this broker" nor "the peer".
		return 0, fmt.Errorf("it speaks protocol %v; expected %v: upgrade the broker with the lower version (see docs/6-brokers/upgrading.md)", peer, v)
	}
	return common, nil
}

// String returns "version 3" or "versions 3 to 4".
func (v Versions) String() string {
	if v.Oldest == v.Newest {
		return fmt.Sprintf("version %d", v.Newest)
	}
	return fmt.Sprintf("versions %d to %d", v.Oldest, v.Newest)
}
