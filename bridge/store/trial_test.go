package store

import (
	"bytes"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/player"
)

func TestTrialIsStoredInTheFormatOfTheLastRelease(t *testing.T) {
	laser := player.Addr{Interf: player.InterfaceLaser, Index: 1}
	scan := append(player.Header{Addr: laser, Type: player.Data, Subtype: 1, Size: 4}.Append(nil), "scan"...)
	for _, messages := range [][]byte{nil, scan} {
		for _, trial := range []uint32{0, 2, 1 << 31} {
			want := &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}"), Messages: messages, Turn: 7, Trial: trial}
			d := &decoder{b: appendReading(nil, want)}
			got := d.reading()
			hasMessages := bytes.Equal(got.Messages, messages) && (got.Messages == nil) == (messages == nil)
			if d.err != nil || got.Trial != trial || got.Turn != 7 || string(got.JSON) != "{}" || !hasMessages {
				t.Errorf("got %+v, %v; expected %+v", got, d.err, want)
			}
			if trial == 0 {
				continue
			}
			// Release 0.8 reads a record with these messages, and no trial.
			asReleased := *want
			asReleased.Trial = 0
			asReleased.Messages = append(bytes.Clone(messages), trialMessage(want)...)
			if !bytes.Equal(appendReading(nil, &asReleased), appendReading(nil, want)) {
				t.Errorf("trial %d has changed the format", trial)
			}
		}
	}
}
