package migration

import (
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/bridge/overlay/api"

	"github.com/google/go-cmp/cmp"
)

func told(source api.BrokerID, key string, number uint64, isListed bool) api.Record {
	return &Told{RosterRecord: api.RosterRecord{Source: source, Robot: key, Version: number, IsListed: isListed}}
}

func set(key string) api.Record              { return told(publishSource, key, 1, false) }
func setTo(key string, n uint64) api.Record  { return told(publishSource, key, n, false) }
func unset(key string) api.Record            { return told(publishSource, key, 0, false) }
func owe(key string, isOwed bool) api.Record { return told(stopsSource, key, 1, isOwed) }
func history(all ...api.Record) []api.Record { return all }

const (
	placeJSON  = `"robot":"r0","address":"h:1","layout":"L"`
	anchor     = `#hold {` + placeJSON + `,"by":"bo","since":2}`
	adasDetail = `#detail {` + placeJSON + `,"by":"bo","since":2,"detail":"{\"broker\":\"b\",\"number\":7,\"by\":\"ada\",\"reason\":\"x\",\"since\":1}"}`
	of         = `"of":{"robot":"r0","address":"h:1"}`
)

var cases = map[string]struct {
	history []api.Record
	want    api.Spaces
}{
	"limits and forks": {
		history(told(sentSource, "3", 0, true), told(sentSource, "4", 9, true), told(sentSource, "4", 0, false),
			told(forkSource, "3 80", 5, false), told(forkSource, "3 90", 6, false), told(forkSource, "3 90", 0, false)),
		api.Spaces{api.SpaceSent: {"3": "0"}, api.SpaceForks: {"3 80": "5"}},
	},
	"stops by device": {
		history(owe("r0", true), owe("r0 position2d:0 h:1", true), owe("r0 ptz:0 h:1", true), owe("r0 ptz:0 h:1", false)),
		api.Spaces{api.SpaceStops: {
			"r0\th:1\tposition2d:0": `{"robot":"r0","address":"h:1","device":"position2d:0","owed":true}`,
			"r0\th:1\tptz:0":        `{"robot":"r0","address":"h:1","device":"ptz:0"}`,
		}},
	},
	"a name that was cleared alone": {
		history(owe("r0", true), owe("r0  h:1", true), owe("r0", false)),
		api.Spaces{api.SpaceStops: {"r0\th:1\t": `{"robot":"r0","address":"h:1"}`}},
	},
	"a name that was set alone": {
		history(owe("r0  h:1", false), owe("r0", true), owe("r1", false)),
		api.Spaces{api.SpaceStops: {"r0\t\t": `{"robot":"r0","owed":true}`, "r0\th:1\t": `{"robot":"r0","address":"h:1"}`, "r1\t\t": `{"robot":"r1"}`}},
	},
	"a plain hold": {
		history(set(anchor)),
		api.Spaces{api.SpaceHolds: {"r0\th:1\tL\t\t0\t\tbo": `{` + placeJSON + `,"hold":{"by":"bo","since":2}}`}},
	},
	"a hold with details": {
		history(set(anchor), set(adasDetail)),
		api.Spaces{api.SpaceHolds: {"r0\th:1\tL\tb\t7\t\tada": `{` + placeJSON + `,"hold":{"broker":"b","number":7,"by":"ada","reason":"x","since":1}}`}},
	},
	"details without their anchor": {history(set(anchor), set(adasDetail), unset(anchor)), api.Spaces{}},
	"orders": {
		history(set(`#order {"seen":{"broker":"b","number":8}}`), set(`#order {"seen":{"broker":"c","number":1}}`),
			set(`#order {"seen":{"broker":"b","number":10}}`), unset(`#order {"seen":{"broker":"b","number":8}}`),
			set(`#order {"of":{"broker":"b","number":8},"released":{"pattern":"r1"}}`), set(`#order {"of":{"broker":"b","number":8},"end_rank":3}`),
			set(`#order {"order":{"broker":"b","number":8,"pattern":"r*","since":1}}`)),
		api.Spaces{api.SpaceOrders: {
			"seen":       `{"b":10,"c":1}`,
			"b\t8":       `{"broker":"b","end_rank":3,"ended":true,"number":8,"pattern":"r*","since":1}`,
			"b\t8\tr1\t": `{"broker":"b","number":8,"released":[{"pattern":"r1"}]}`,
		}},
	},
	"members": {
		history(set(`#member {"member":{"robot":"r1","world":"w","broker":"c"}}`), set(`#member {"route":["b","c"]}`),
			set(`#member {"member":{"robot":"r1","world":"w","broker":"c","has_pose":true}}`), unset(`#member {"member":{"robot":"r1","world":"w","broker":"c"}}`)),
		api.Spaces{api.SpaceMembers: {"c\tr1\tw": `{"robot":"r1","world":"w","broker":"c","has_pose":true}`}, api.SpaceRoutes: {"c": `["b","c"]`}},
	},
	"a record in pieces": {
		history(set(`#record {`+of+`,"part":"pose","offset":12288,"text":"3]"}`), set(`#record {`+of+`,"part":"pose","text":"[1,"}`),
			set(`#record {`+of+`,"part":"pose","offset":8192,"text":"2,"}`), set(`#member {"forgotten":{"robot":"r0","address":"h:1"}}`),
			set(`#member {"sensor":{`+of+`,"source":{"name":"laser:0"}}}`),
			set(`#member {"ros":{`+of+`,"identity":"a","offset":4096}}`), set(`#member {"ros":{`+of+`,"identity":"b"}}`)),
		api.Spaces{api.SpaceRecords: {`{` + of + `,"part":"pose"}`: "[1,2,3]", `{` + of + `}`: `{"forgotten":true,"sensors":[{"name":"laser:0"}],"ros":"ba"}`}},
	},
	"publishing": {
		history(setTo("door\tcustom:0\ts\tx", 2), set("r0\tcustom:0\ts"), setTo("a ffffffffffffffff 2", 50),
			setTo(`#miss {"session":"s","device":"d"}`, 70), setTo(`#miss {"session":"s","device":"d","here":true}`, 60),
			set(`#handover {"robot":"door","spells":[]}`)),
		api.Spaces{
			api.SpacePublishers: {
				"door\tcustom:0\ts\tx": `{"device":"custom:0","published":true,"robot":"door","session":"s\tx"}`,
				"r0\tcustom:0\ts":      `{"device":"custom:0","robot":"r0","session":"s"}`,
			},
			api.SpaceReceipts:  {"a ffffffffffffffff": `{"at":50,"ids":[18446744073709551615,2],"stream":10}`},
			api.SpaceMisses:    {"s\td": `{"at":70,"device":"d","session":"s"}`},
			api.SpaceHandovers: {"door\t6d2db92d3070d706": `{"robot":"door","spells":[]}`},
		},
	},
	"interrupted replacements": {
		history(set(`#published {"robot":"door","members":[{"index":1}]}`), set(`#published {"robot":"door","members":[{"index":2},{"index":1}]}`),
			set("door\tcustom:0\t#event "+`{"arrived_at":10}`), set("door\tcustom:0\t#event "+`{"arrived_at":9}`)),
		api.Spaces{
			api.SpacePublished: {"door": `{"members":[{"index":1},{"index":2}],"robot":"door"}`},
			api.SpaceEvents:    {"door\tcustom:0": `{"event":{"arrived_at":10},"robot":"door"}`},
		},
	},
	"unreadable keys": {
		history(set(`#hold {`), setTo(`#order {}`, 2), set(`#miss null`)),
		api.Spaces{api.SpaceUnread: {`#hold {`: "1", `#order {}`: "2", `#miss null`: "1"}},
	},
}

// convert converts a history in batches of random sizes.
func convert(records []api.Record, random *rand.Rand) api.Spaces {
	var converter Converter
	spaces := api.Spaces{}
	for len(records) > 0 {
		size := 1 + random.IntN(len(records))
		for _, r := range converter.Convert(records[:size]) {
			spaces.Put(r.(*api.PutRecord))
		}
		records = records[size:]
	}
	return spaces
}

func TestConvert(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range cases {
		for range 20 {
			if diff := cmp.Diff(c.want, convert(c.history, random)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
				break
			}
		}
	}
}

func TestDeletedKeysLeaveNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range cases {
		records := slices.Clone(c.history)
		for _, r := range c.history {
			records = append(records, told(r.(*Told).Source, r.(*Told).Robot, 0, false))
		}
		left := convert(records, random)
		delete(left, api.SpaceStops) // a stop that has been sent stays
		if len(left) > 0 {
			t.Errorf("%s leaves %v", name, left)
		}
	}
}

func TestOtherRecordsStay(t *testing.T) {
	roster := api.RosterRecord{Source: "b2", Robot: "r0", IsListed: true}
	stamp := &api.StampRecord{Stamp: 1}
	got := new(Converter).Convert(history(&Told{RosterRecord: roster}, &Told{Client: "x", RosterRecord: roster}, stamp))
	if diff := cmp.Diff(history(&roster, stamp), got); diff != "" {
		t.Error(diff)
	}
}

func TestClaim(t *testing.T) {
	got := Claim([]string{"r0", "r1", "r1 ptz:0 h:2", "r2 ptz:0 h:2", anchor}, "h:1")
	want := api.Spaces{
		api.SpaceStops: {
			"r0\th:1\t":      `{"robot":"r0","address":"h:1","owed":true}`,
			"r1\th:2\tptz:0": `{"robot":"r1","address":"h:2","device":"ptz:0","owed":true}`,
		},
		api.SpaceHolds: cases["a plain hold"].want[api.SpaceHolds],
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// FuzzConvert checks that no keys cause a panic, and that the result does not depend on their order.
func FuzzConvert(f *testing.F) {
	for _, c := range cases {
		f.Add(c.history[0].(*Told).Robot, c.history[len(c.history)-1].(*Told).Robot)
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		random := rand.New(rand.NewPCG(1, 2))
		forward := convert(history(set(first), set(second), owe(first, true), owe(second, true)), random)
		backward := convert(history(owe(second, true), owe(first, true), set(second), set(first)), random)
		if diff := cmp.Diff(forward, backward); diff != "" {
			t.Error(diff)
		}
	})
}
