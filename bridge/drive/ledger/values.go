package ledger

import (
	"errors"
	"fmt"
	"strconv"

	"callboard/bridge/drive/holds"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// Stop is a stop that is owed to a device.
type Stop struct {
	Robot   string `json:"robot"`             // the name of the device's robot when the motion began
	Address string `json:"address,omitempty"` // of its Player server; "" if unknown
	Device  string `json:"device,omitempty"`  // such as "position2d:0"; "" if unknown
}

// Key identifies the stop in api.SpaceStops.
func (s Stop) Key() string { return api.JoinKey(s.Robot, s.Address, s.Device) }

// StoredStop is a value of api.SpaceStops.
type StoredStop struct {
	Stop
	IsOwed bool `json:"owed,omitempty"` // or else it has been sent
}

// OwedStops returns the stops that are owed among stored values.
func OwedStops(values api.Values) (stops []Stop, unread error) {
	stored, unread := api.DecodeValues[StoredStop](values)
	for _, s := range stored {
		if s.IsOwed {
			stops = append(stops, s.Stop)
		}
	}
	return stops, unread
}

// Place identifies a held robot by its configuration, because the devices of a robot that is away are unknown.
type Place struct {
	Robot   string `json:"robot"`
	Address string `json:"address"`           // of its Player server
	Devices string `json:"devices,omitempty"` // its patterns, separated by spaces; "": all
	Layout  string `json:"layout"`            // a digest of the names and patterns of the server's robots
}

// StoredHold is one hold of one robot, and a value of api.SpaceHolds. Its strings must be valid UTF-8.
type StoredHold struct {
	Place
	Hold holds.Hold `json:"hold"`
}

// Key identifies the hold in its space. It has the hold's owner too, because a hold that release 0.5 made has no stamp.
func (s StoredHold) Key() string {
	h := s.Hold
	return api.JoinKey(s.Robot, s.Address, s.Layout, h.Broker, strconv.FormatUint(h.Number, 10), h.Rule, h.By)
}

// HoldChanges returns the changes of api.SpaceHolds that add and remove holds. Write them all at once.
func HoldChanges(add, remove []StoredHold) api.Values {
	changes := api.Values{}
	for _, h := range remove {
		changes[h.Key()] = ""
	}
	for _, h := range add {
		changes[h.Key()] = api.EncodeValue(h)
	}
	return changes
}

// Unread returns an error that names the stops and holds that cannot be read, and what the migration
// could not read. It returns nil if there are none.
func Unread(stored api.Spaces) error {
	_, ofStops := OwedStops(stored[api.SpaceStops])
	_, ofHolds := api.DecodeValues[StoredHold](stored[api.SpaceHolds])
	unread := errors.Join(ofStops, ofHolds)
	for _, key := range sorting.Keys(stored[api.SpaceUnread]) {
		unread = errors.Join(unread, fmt.Errorf("key %q of an earlier release", key))
	}
	return unread
}
