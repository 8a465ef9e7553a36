package overlay

import (
	"callboard/bridge/overlay/api"
)

// stopsSource marks the ToldRecords that store owed stops. It is not a valid broker id.
// Older releases discard such records as an unused roster, whereas a new kind of
// record would prevent a rolling upgrade.
const stopsSource api.BrokerID = "\x01stops"

// NewStopRecord returns the record that stores whether a robot is owed a stop.
// A store keeps the last one for each robot, which may be any key of package stopkeys. The Broker ignores them.
func NewStopRecord(robot string, owed bool) api.Record {
	return &api.ToldRecord{Source: stopsSource, Version: 1, Robot: robot, Away: owed}
}

// ParseStopRecord is the inverse of NewStopRecord. ok is false for any other record.
func ParseStopRecord(r api.Record) (robot string, owed, ok bool) {
	if told, is := r.(*api.ToldRecord); is && told.Client == "" && told.Source == stopsSource {
		return told.Robot, told.Away, true
	}
	return "", false, false
}
