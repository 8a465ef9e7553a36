package migration

import (
	"cmp"
	"encoding/json"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// A robot's record had a key for each sensor, one if it was forgotten, and its ROS identity and
// its parts in pieces. Other brokers' robots and the routes to them shared the prefix of the first three.

type local struct {
	Robot   string `json:"robot"`
	World   string `json:"world,omitempty"`
	Address string `json:"address"`
	Devices string `json:"devices,omitempty"`
}

type partKey struct {
	Of   local  `json:"of"`
	Part string `json:"part,omitempty"` // "": the sensors, the ROS identity, and whether it is forgotten
}

// piece is a section of a record.
type piece struct {
	partKey
	Offset   int             `json:"offset"`
	Text     string          `json:"text"`
	Identity string          `json:"identity"`
	Source   json.RawMessage `json:"source"` // of a sensor

	isForgotten bool
}

// memberKey has one of its fields.
type memberKey struct {
	Member    *struct{ Robot, World, Broker string }
	Route     []string
	Sensor    *piece
	ROS       *piece
	Forgotten *local
}

func parsePiece(key string) (p piece, ok bool) {
	m, isMember := parse[memberKey](key, memberPrefix)
	switch {
	case !isMember:
		return parse[piece](key, piecePrefix)
	case m.Forgotten != nil:
		return piece{partKey: partKey{Of: *m.Forgotten}, isForgotten: true}, true
	case m.Sensor != nil:
		return *m.Sensor, true
	case m.ROS != nil:
		return *m.ROS, true
	}
	return piece{}, false
}

func memberGroup(key string) (group, bool) {
	m, ok := parse[memberKey](key, memberPrefix)
	switch {
	case m.Member != nil:
		return group{api.SpaceMembers, api.JoinKey(m.Member.Broker, m.Member.Robot, m.Member.World)}, ok
	case len(m.Route) > 0:
		return group{api.SpaceRoutes, m.Route[len(m.Route)-1]}, ok
	}
	p, ok := parsePiece(key)
	return group{api.SpaceRecords, api.EncodeValue(p.partKey)}, ok && p.Of.Robot != ""
}

func partValue(facts []fact) string {
	var pieces []piece
	for _, f := range facts {
		p, _ := parsePiece(f.key)
		pieces = append(pieces, p)
	}
	sorting.SortStableFunc(pieces, func(a, b piece) int { return cmp.Compare(a.Offset, b.Offset) })
	var header struct {
		IsForgotten bool              `json:"forgotten,omitempty"`
		Sensors     []json.RawMessage `json:"sensors,omitempty"`
		ROS         string            `json:"ros,omitempty"`
	}
	var text strings.Builder
	for _, p := range pieces {
		text.WriteString(p.Text + p.Identity)
		header.IsForgotten = header.IsForgotten || p.isForgotten
		if p.Source != nil {
			header.Sensors = append(header.Sensors, p.Source)
		}
	}
	if pieces[0].Part != "" {
		return text.String()
	}
	header.ROS = text.String()
	return api.EncodeValue(header)
}
