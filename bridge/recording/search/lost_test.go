package search_test

import (
	"bytes"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
)

func TestLostMessagesLowerCoverage(t *testing.T) {
	for _, lost := range []bool{false, true} {
		var out bytes.Buffer
		w, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out})
		if err != nil {
			t.Fatal(err)
		}
		d := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r0"}
		records := []recording.Record{{Kind: recording.Up, Robot: "r0", Devices: []*player.Device{d}}}
		for i := range 3 {
			h := player.Header{Addr: d.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(1 + i)}
			records = append(records, recording.Record{Kind: recording.Data, Robot: "r0", Device: d, Header: h, Payload: &iface.Position2DData{}})
			if lost && i == 1 {
				records = append(records, recording.Record{Kind: recording.Lost, Robot: "r0", Count: 1})
			}
		}
		for i := range records {
			if err := w.Write(&records[i]); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		q, err := query.New(query.Config{Rules: judge.Rule{}.Rules([]string{"position.stall"}, nil), MinCoverage: new(1.0)})
		if err != nil {
			t.Fatal(err)
		}
		s, err := search.New(search.Config{Sources: []search.Source{{File: bytesOf(t, "run.mcap", out.Bytes())}}, Query: q})
		if err != nil {
			t.Fatal(err)
		}
		result, err := s.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		r := result.Verdict.Rules[0]
		if (r.Outcome == judge.Pass) == lost || lost && r.Coverage.Blind[0].Code != condition.Lost {
			t.Errorf("lost %t: %+v", lost, r)
		}
	}
}
