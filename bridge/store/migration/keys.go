package migration

import (
	"encoding/json"
	"strings"

	"callboard/bridge/overlay/api"
)

// Most keys of publishSource are a prefix and JSON.
const (
	holdPrefix      = "#hold "
	detailPrefix    = "#detail "
	orderPrefix     = "#order "
	memberPrefix    = "#member "
	piecePrefix     = "#record "
	publishedPrefix = "#published "
	eventPrefix     = "#event "
	missPrefix      = "#miss "
	handoverPrefix  = "#handover "
)

// object is a JSON object whose fields pass through unread.
type object map[string]json.RawMessage

// parse reads the JSON of a key that has one of some prefixes.
func parse[T any](key string, prefixes ...string) (content T, ok bool) {
	for _, prefix := range prefixes {
		if text, found := strings.CutPrefix(key, prefix); found {
			err := json.Unmarshal([]byte(text), &content)
			return content, err == nil && text != "null"
		}
	}
	return content, false
}

func encode(value any) json.RawMessage { return json.RawMessage(api.EncodeValue(value)) }

// groupOf returns the group of a key of publishSource.
func groupOf(key string) group {
	for _, find := range []func(string) (group, bool){holdGroup, orderGroup, memberGroup, publishingGroup} {
		if g, found := find(key); found {
			return g
		}
	}
	return group{api.SpaceUnread, key}
}

// valueOf returns the one value of a group, or "". The facts are ordered by number, then by key.
func valueOf(g group, facts []fact) string {
	last := facts[len(facts)-1]
	switch g.space {
	case api.SpaceOrders:
		return orderValue(g.id, facts)
	case api.SpaceMembers:
		content, _ := parse[object](last.key, memberPrefix)
		return string(content["member"])
	case api.SpaceRoutes:
		content, _ := parse[object](last.key, memberPrefix)
		return string(content["route"])
	case api.SpaceRecords:
		return partValue(facts)
	case api.SpacePublished:
		return publishedValue(facts)
	case api.SpacePublishers:
		return publisherValue(last)
	case api.SpaceEvents:
		return eventValue(facts)
	case api.SpaceReceipts:
		return receiptValue(last)
	case api.SpaceMisses:
		return missValue(last)
	case api.SpaceHandovers:
		return strings.TrimPrefix(last.key, handoverPrefix)
	}
	return api.EncodeValue(last.number)
}
