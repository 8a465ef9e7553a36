package stopkeys

import (
	"encoding/json"
	"strings"
)

// holdPrefix starts the key of a hold. Release 20cc19f6 takes such a key for a device of a
// robot that is owed nothing, and so preserves and ignores it.
const holdPrefix = "#hold" + separator

// detailPrefix starts the key of a Hold with a Detail, which release b60bbd7c preserves and ignores.
const detailPrefix = "#detail" + separator

// Hold is the record of a held robot. It identifies the robot by its configuration,
// because the devices of a robot that is away are unknown. Its strings must be valid UTF-8.
type Hold struct {
	Robot   string `json:"robot"`
	Address string `json:"address"`           // of its Player server
	Devices string `json:"devices,omitempty"` // its patterns, separated by spaces; "": all
	Layout  string `json:"layout"`            // a digest of the names and patterns of the server's robots

	By    string  `json:"by,omitempty"`
	Rule  string  `json:"rule,omitempty"`
	Since float64 `json:"since"` // s, Unix

	// Detail encodes one of the robot's holds. Such a record counts only while its Anchor is
	// stored, because release b60bbd7c removes only that.
	Detail string `json:"detail,omitempty"`
}

// Anchor returns the record without its Detail.
func (h Hold) Anchor() Hold {
	h.Detail = ""
	return h
}

// Key encodes the whole record. The result has no control characters.
func (h Hold) Key() string {
	encoded, _ := json.Marshal(h) // strings and a time
	if h.Detail != "" {
		return detailPrefix + string(encoded)
	}
	return holdPrefix + string(encoded)
}

// ParseHold is the inverse of Key. ok is false for any other key.
func ParseHold(key string) (h Hold, ok bool) {
	encoded, ok := strings.CutPrefix(key, holdPrefix)
	if !ok {
		encoded, ok = strings.CutPrefix(key, detailPrefix)
	}
	if !ok || json.Unmarshal([]byte(encoded), &h) != nil {
		return Hold{}, false
	}
	return h, true
}

// Holds returns the holds in the set.
func (k Keys) Holds() (holds []Hold) {
	for _, key := range k.List() {
		if h, ok := ParseHold(key); ok {
			holds = append(holds, h)
		}
	}
	return holds
}

// HoldChanges returns the keys to write, all at once, to add and remove holds.
func HoldChanges(add, remove []Hold) Keys {
	changes := Keys{}
	for _, h := range remove {
		changes[h.Key()] = false
	}
	for _, h := range add {
		changes[h.Key()] = true
	}
	return changes
}
