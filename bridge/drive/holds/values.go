package holds

import (
	"encoding/json"
	"errors"
	"maps"
	"strconv"

	"callboard/bridge/overlay/api"
)

// seenKey is the key of State.Seen. An order has its stamp as its key.
const seenKey = "seen"

// storedRelease is one scope for which an order is released. It has a key of its own, which follows that of
// its order, so that releasing many robots one by one does not write them all each time.
type storedRelease struct {
	Stamp
	Released []Scope `json:"released"`
}

// Values returns the state as the values of api.SpaceOrders.
func (s State) Values() api.Values {
	values := api.Values{}
	if len(s.Seen) > 0 {
		values[seenKey] = api.EncodeValue(s.Seen)
	}
	for _, o := range s.Orders {
		key := api.JoinKey(o.Broker, strconv.FormatUint(o.Number, 10))
		for _, scope := range o.Released {
			values[api.JoinKey(key, scope.Pattern, scope.Allowed)] = api.EncodeValue(storedRelease{o.Stamp, []Scope{scope}})
		}
		o.Released = nil
		values[key] = api.EncodeValue(o)
	}
	return values
}

// ParseValues is the inverse of Values. The error names the values that it cannot read.
func ParseValues(values api.Values) (s State, unread error) {
	orders := maps.Clone(values)
	delete(orders, seenKey)
	decoded, unread := api.DecodeValues[Order](orders)
	for _, o := range decoded {
		if o.Released == nil {
			s.Orders = append(s.Orders, o)
		} else if last := len(s.Orders) - 1; last >= 0 && s.Orders[last].Stamp == o.Stamp {
			s.Orders[last].Released = append(s.Orders[last].Released, o.Released...)
		}
	}
	if seen := values[seenKey]; seen != "" {
		unread = errors.Join(unread, json.Unmarshal([]byte(seen), &s.Seen))
	}
	return s, unread
}
