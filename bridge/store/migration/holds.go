package migration

import (
	"encoding/json"
	"strconv"

	"callboard/bridge/overlay/api"
)

// A held robot had an anchor, and a copy of it with the detail of each hold. Details without
// their anchor were void, and an anchor without details was one plain hold.

type place struct {
	Robot   string `json:"robot"`
	Address string `json:"address"`
	Devices string `json:"devices,omitempty"`
	Layout  string `json:"layout"`
}

type plainHold struct {
	By    string  `json:"by,omitempty"`
	Rule  string  `json:"rule,omitempty"`
	Since float64 `json:"since"`
}

type holdKey struct {
	place
	plainHold
	Detail string `json:"detail"` // JSON; "" in an anchor
}

type stamp struct {
	Broker string `json:"broker"`
	Number uint64 `json:"number"`
}

func (s stamp) key() string { return api.JoinKey(s.Broker, strconv.FormatUint(s.Number, 10)) }

// detail has the fields that identify a hold.
type detail struct {
	stamp
	plainHold
}

func holdGroup(key string) (group, bool) {
	h, ok := parse[holdKey](key, holdPrefix, detailPrefix)
	if ok && h.Detail != "" {
		_, ok = parse[detail](h.Detail, "")
	}
	return group{api.SpaceHolds, api.EncodeValue(h.place)}, ok
}

func holdValues(facts []fact) api.Values {
	var anchors []holdKey
	details := map[plainHold][]string{}
	for _, f := range facts {
		h, _ := parse[holdKey](f.key, holdPrefix, detailPrefix)
		if h.Detail == "" {
			anchors = append(anchors, h)
		} else {
			details[h.plainHold] = append(details[h.plainHold], h.Detail)
		}
	}
	values := api.Values{}
	for _, anchor := range anchors {
		texts := details[anchor.plainHold]
		if texts == nil {
			texts = []string{api.EncodeValue(anchor.plainHold)}
		}
		for _, text := range texts {
			h, _ := parse[detail](text, "")
			key := api.JoinKey(anchor.Robot, anchor.Address, anchor.Layout, h.key(), h.Rule, h.By)
			values[key] = api.EncodeValue(struct {
				place
				Hold json.RawMessage `json:"hold"`
			}{anchor.place, json.RawMessage(text)})
		}
	}
	return values
}

// orderKey is one fact of the holds on patterns. It has Seen, Order, or Of with one of the last two.
type orderKey struct {
	Seen     *stamp `json:"seen"`
	Order    *stamp `json:"order"` // and the other fields of a hold
	Of       stamp  `json:"of"`
	Released *scope `json:"released"`
	EndRank  uint64 `json:"end_rank"`
}

type scope struct {
	Pattern string `json:"pattern,omitempty"`
	Allowed string `json:"allowed,omitempty"`
}

const seenID = "seen"

func orderGroup(key string) (group, bool) {
	o, ok := parse[orderKey](key, orderPrefix)
	switch {
	case o.Seen != nil:
		return group{api.SpaceOrders, seenID}, ok
	case o.Order != nil:
		return group{api.SpaceOrders, o.Order.key()}, ok
	case o.Released != nil:
		return group{api.SpaceOrders, api.JoinKey(o.Of.key(), o.Released.Pattern, o.Released.Allowed)}, ok
	}
	return group{api.SpaceOrders, o.Of.key()}, ok && o.EndRank > 0
}

func orderValue(id string, facts []fact) string {
	seen := map[string]uint64{}
	var order object
	var endRank uint64
	for _, f := range facts {
		switch o, _ := parse[orderKey](f.key, orderPrefix); {
		case o.Seen != nil:
			seen[o.Seen.Broker] = max(seen[o.Seen.Broker], o.Seen.Number)
		case o.Order != nil:
			whole, _ := parse[struct{ Order object }](f.key, orderPrefix)
			order = whole.Order
		case o.Released != nil:
			return api.EncodeValue(object{"broker": encode(o.Of.Broker), "number": encode(o.Of.Number), "released": encode([]*scope{o.Released})})
		default:
			endRank = max(endRank, o.EndRank)
		}
	}
	if id == seenID {
		return api.EncodeValue(seen)
	}
	if order == nil {
		return ""
	}
	if endRank > 0 {
		order["ended"] = encode(true)
		order["end_rank"] = encode(endRank)
	}
	return api.EncodeValue(order)
}
