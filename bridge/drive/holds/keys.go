package holds

import (
	"encoding/json"
	"strings"
)

// keyPrefix starts the keys that store a State. Earlier releases preserve and ignore them.
const keyPrefix = "#order "

// fact is the content of one key. A release adds a small key, and rewrites none.
type fact struct {
	Seen     *Stamp `json:"seen,omitempty"`
	Order    *Hold  `json:"order,omitempty"`
	Of       Stamp  `json:"of,omitzero"` // the order that the next two concern
	Released *Scope `json:"released,omitempty"`
	EndRank  uint64 `json:"end_rank,omitempty"`
}

// IsKey reports whether a key of the store is one of a State.
func IsKey(key string) bool { return strings.HasPrefix(key, keyPrefix) }

// Keys returns the set of keys that stores the state.
func (s State) Keys() map[string]bool {
	keys := map[string]bool{}
	add := func(f fact) {
		encoded, _ := json.Marshal(f) // strings and finite numbers
		keys[keyPrefix+string(encoded)] = true
	}
	for broker, number := range s.Seen {
		add(fact{Seen: &Stamp{broker, number}})
	}
	for _, o := range s.Orders {
		add(fact{Order: &o.Hold})
		for _, scope := range o.Released {
			add(fact{Of: o.Stamp, Released: &scope})
		}
		if o.Ended {
			add(fact{Of: o.Stamp, EndRank: max(o.EndRank, 1)})
		}
	}
	return keys
}

// ParseKeys is the inverse of Keys. It also returns the keys that it cannot read.
func ParseKeys(keys []string) (s State, unread []string) {
	s.Seen = Seen{}
	released := map[Stamp][]Scope{}
	ended := map[Stamp]uint64{}
	for _, key := range keys {
		var f fact
		switch err := json.Unmarshal([]byte(strings.TrimPrefix(key, keyPrefix)), &f); {
		case err != nil:
			unread = append(unread, key)
		case f.Seen != nil:
			s.Seen[f.Seen.Broker] = max(s.Seen[f.Seen.Broker], f.Seen.Number)
		case f.Order != nil:
			s.Orders = append(s.Orders, Order{Hold: *f.Order})
		case f.Released != nil:
			released[f.Of] = append(released[f.Of], *f.Released)
		case f.EndRank > 0:
			ended[f.Of] = f.EndRank
		default:
			unread = append(unread, key)
		}
	}
	for i := range s.Orders {
		o := &s.Orders[i]
		o.Released = released[o.Stamp]
		o.EndRank = ended[o.Stamp]
		o.Ended = o.EndRank > 0
	}
	return s, unread
}
