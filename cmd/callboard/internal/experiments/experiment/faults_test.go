//go:build unix

package experiment

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/fault"
	"callboard/player"
	"callboard/player/iface"
)

const facingWall = `include "rover.inc"
model ( name "wall" pose [ 3 0 0 0 ] size [ 0.2 18 1 ] )
rover ( name "a" pose [ 0 0 0 0 ] )`

func parseFaults(t *testing.T, texts string) (all []fault.Fault) {
	t.Helper()
	for text := range strings.FieldsSeq(texts) {
		f, err := fault.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, f)
	}
	return all
}

func atWall(t *testing.T, faults string) Config {
	return Config{Scenario: in(testWorld(t, facingWall)), Seeds: []uint64{1}, Duration: 12 * time.Second, Faults: parseFaults(t, faults)}
}

func TestFaultsMisleadWanderers(t *testing.T) {
	for faults, collides := range map[string]bool{
		"": false, "drop:sonar@0": false,
		"drop:laser@0.5": true, "freeze:a/ranger:0@0.5": true, "invalid:*@0.5": true,
	} {
		c := atWall(t, faults)
		c.Wander = true
		got, text := runOne(t, c)
		again, _ := runOne(t, c)
		if got.Outcome != Pass || (got.Collisions > 0) != collides || got.Digest != again.Digest {
			t.Errorf("%q: got %+v, then the digest %s: %s", faults, got, again.Digest, text)
		}
	}
}

// The program slows down as its laser shows the wall approaching.
func TestFaultsReachPlayerPrograms(t *testing.T) {
	for faults, collides := range map[string]bool{"": false, "freeze:ranger@0.5": true, "drop:*@0.5": true} {
		c := atWall(t, faults)
		c.Controller = playerProgram("approach")
		c.Player = &Player{}
		if got, text := runOne(t, c); got.Outcome != Pass || (got.Collisions == 1) != collides {
			t.Errorf("%q: got %+v: %s", faults, got, text)
		}
	}
}

func TestFaultMustMatch(t *testing.T) {
	for faults, want := range map[string]string{
		"drop:laser:1@0": "no device; expected one of laser:0, position2d:0, ranger:0, ranger:1, sonar:0",
		"drop:b/laser@0": "matches no robot",
	} {
		if _, err := New(atWall(t, faults)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", faults, err, want)
		}
	}
}

func TestFaultyRecordingHasArrivalTimes(t *testing.T) {
	c := atWall(t, "freeze:laser@0.2-0.3 lag:laser@0.3-0.6")
	c.Duration = 600 * time.Millisecond
	c.RecordFailures = t.TempDir()
	c.RecordPasses = true
	result, _ := runOne(t, c)
	file, err := recording.Open(result.Recording)
	must(err)
	defer file.Close()
	reader, err := file.Reader(recording.Options{})
	must(err)
	defer reader.Close()
	var got []string
	for record, err := reader.Next(); err != io.EOF; record, err = reader.Next() {
		must(err)
		h := record.Header
		if record.Kind == recording.Data && h.Interf == player.InterfaceRanger && h.Index == 0 && h.Subtype == iface.DataRangerRange {
			got = append(got, fmt.Sprint(h.Timestamp, "@", record.Logged.UnixMilli()))
		}
	}
	if want := "[0.1@100 0.1@200 0.3@400 0.4@600 0.5@600 0.6@600]"; fmt.Sprint(got) != want {
		t.Errorf("stamps and arrivals are %v, want %s", got, want)
	}
}
