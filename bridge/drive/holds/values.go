package holds

import (
	"encoding/json"
	"errors"
	"maps"
	"strconv"

	"callboard/bridge/overlay/api"
)

// seenKey is the key of State.Seen. Each order has its stamp as its key.
const seenKey = "seen"

// Values returns the state as the values of api.SpaceOrders.
func (s State) Values() api.Values {
	values := api.Values{}
	if len(s.Seen) > 0 {
		values[seenKey] = api.EncodeValue(s.Seen)
	}
	for _, o := range s.Orders {
		values[api.JoinKey(o.Broker, strconv.FormatUint(o.Number, 10))] = api.EncodeValue(o)
	}
	return values
}

// ParseValues is the inverse of Values. The error names the values that it cannot read.
func ParseValues(values api.Values) (s State, unread error) {
	orders := maps.Clone(values)
	delete(orders, seenKey)
	s.Orders, unread = api.DecodeValues[Order](orders)
	if seen := values[seenKey]; seen != "" {
		unread = errors.Join(unread, json.Unmarshal([]byte(seen), &s.Seen))
	}
	return s, unread
}
