package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Space names a kind of stored value. Each has one owner, which defines its keys and values.
type Space string

// The spaces. Their names are part of the store's format.
const (
	SpaceSent  Space = "sent"  // overlay: the highest number that a restored sequence has sent
	SpaceForks Space = "forks" // overlay: where the incarnations of a sequence begin

	SpaceStops   Space = "stops"   // drive/ledger
	SpaceHolds   Space = "holds"   // drive/ledger
	SpaceOrders  Space = "orders"  // drive/holds: holds on patterns
	SpaceRecords Space = "records" // robots/memory
	SpaceMembers Space = "members" // robots/members
	SpaceRoutes  Space = "routes"  // robots/members

	SpacePublished  Space = "published" // publishing, as are the next five
	SpacePublishers Space = "publishers"
	SpaceEvents     Space = "events"
	SpaceReceipts   Space = "receipts"
	SpaceMisses     Space = "misses"
	SpaceHandovers  Space = "handovers"

	SpaceUnread Space = "unread" // data of an earlier format that the migration could not read
)

// PutRecord stores a value under a key. The key says what the value is about, and a later record
// with that key replaces it.
type PutRecord struct {
	Space Space
	Key   string
	Value string // JSON; "" deletes the key
}

func (*PutRecord) record() {}

// Values holds stored values by key. In a set of changes, "" deletes a key.
type Values map[string]string

// Spaces holds the values of several spaces. It has no empty space.
type Spaces map[Space]Values

// Put applies a record.
func (s Spaces) Put(r *PutRecord) {
	switch {
	case r.Value == "":
		delete(s[r.Space], r.Key)
		if len(s[r.Space]) == 0 {
			delete(s, r.Space)
		}
	case s[r.Space] == nil:
		s[r.Space] = Values{r.Key: r.Value}
	default:
		s[r.Space][r.Key] = r.Value
	}
}

// Restore applies those records that belong to the given spaces.
func (s Spaces) Restore(records []Record, spaces ...Space) {
	for _, r := range records {
		if put, isPut := r.(*PutRecord); isPut && slices.Contains(spaces, put.Space) {
			s.Put(put)
		}
	}
}

// ChangesTo returns the changes that turn v into wanted.
func (v Values) ChangesTo(wanted Values) Values {
	changes := Values{}
	for key := range v {
		if wanted[key] == "" {
			changes[key] = ""
		}
	}
	for key, value := range wanted {
		if v[key] != value {
			changes[key] = value
		}
	}
	return changes
}

// Records returns the records that store a set of changes in a space, ordered by key.
func (v Values) Records(space Space) (records []Record) {
	for _, key := range slices.Sorted(maps.Keys(v)) {
		records = append(records, &PutRecord{Space: space, Key: key, Value: v[key]})
	}
	return records
}

// JoinKey returns the key that consists of some names.
func JoinKey(names ...string) string { return strings.Join(names, "\t") }

// EncodeValue returns the JSON of a value, or "" if it has none, as with an infinite number.
func EncodeValue(value any) string {
	encoded, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	return string(encoded)
}

// DecodeValues returns the values that it can read, ordered by key. The error names the others.
func DecodeValues[T any](values Values) (decoded []T, unread error) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var one T
		if err := json.Unmarshal([]byte(values[key]), &one); err != nil {
			unread = errors.Join(unread, fmt.Errorf("value %q: %w", key, err))
			continue
		}
		decoded = append(decoded, one)
	}
	return decoded, unread
}
