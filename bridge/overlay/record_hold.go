package overlay

import (
	"callboard/bridge/overlay/api"
)

// NewHoldRecord returns the record that adds or removes the key of a hold; see package stopkeys.
// It has the form of StorePublishing, whose unknown keys release 20cc19f6 preserves and
// ignores. ParsePublishing reads it.
func NewHoldRecord(key string, held bool) api.Record {
	r := &api.ToldRecord{Source: publishSource, Robot: key}
	if held {
		r.Version = 1
	}
	return r
}
