package mainjob

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/recordings/viewer"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/player/iface"
)

// report writes the same reading of the first robot's base for the steps from first to last.
func (p *partedRecording) report(first, last int, data iface.Position2DData) {
	for tenths := first; tenths <= last; tenths++ {
		header := player.Header{Addr: p.bases[0].Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(tenths) / 10}
		p.event(0, recording.Record{Kind: recording.Data, Device: p.bases[0], Header: header, Payload: &data})
	}
}

func TestTimeBeforeFirstResetExcusesNothing(t *testing.T) {
	const isTrial = `^1 fail .*trial 1\)\npass .*trial 2\)\n`
	for name, c := range map[string]struct {
		write       func(p *partedRecording)
		flags, want string
	}{
		"a robot is driven, but does not move": {func(p *partedRecording) {
			p.report(1, 40, iface.Position2DData{Vel: iface.Pose2D{Px: 0.5}})
		}, "--eventually position.x>2", isTrial},
		"a stall begins": {func(p *partedRecording) {
			p.report(1, 20, iface.Position2DData{})
			p.report(21, 40, iface.Position2DData{Stall: 1})
		}, neverStalls, isTrial},
		"a stall is left from earlier": {func(p *partedRecording) {
			p.report(1, 40, iface.Position2DData{Stall: 1})
		}, neverStalls, `^0 pass .*\n.*is not a trial\n.*warning: never position.stall: violated by a at 0.100 s, before the first reset.*\n$`},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartedRecording(t, "marks.log", "cave/a")
			c.write(p)
			p.mark(1, 0)
			p.drive(50, 90, 1)
			expectQuery(t, p.end(), c.flags, c.want)
		})
	}
}

func TestRestNeedsOdometry(t *testing.T) {
	p := newPartedRecording(t, "marks.mcap", "cave/a")
	laser := &player.Device{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceLaser}, Robot: "a", World: "cave"}
	p.event(0, recording.Record{Kind: recording.Down})
	p.must(p.writer.Write(&recording.Record{Kind: recording.Up, Robot: "a", World: "cave", Devices: []*player.Device{p.bases[0], laser}}))
	p.drive(1, 5, 0)
	for tenths := 6; tenths <= 300; tenths++ {
		header := player.Header{Addr: laser.Addr, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: float64(tenths) / 10}
		p.event(0, recording.Record{Kind: recording.Data, Device: laser, Header: header, Payload: &iface.LaserData{MaxRange: 8, Resolution: 0.01, Ranges: []float32{1}}})
	}
	p.mark(1, 0)
	p.drive(310, 350, 1)
	expectQuery(t, p.end(), neverStalls, `^1 error .*trial 1\)\npass .*trial 2\)\n`)
}

func TestResetExcusesNoOutage(t *testing.T) {
	for _, name := range []string{"outage.log", "arrivals.mcap"} {
		t.Run(name, func(t *testing.T) {
			p := newPartedRecording(t, name, "cave/a", "cave/b")
			if name == "arrivals.mcap" {
				p.now = time.Unix(1e9, 0)
			}
			p.mark(1, 0, 1)
			p.drive(1, 40, 1)
			p.mark(2, 0, 1)
			p.drive(150, 190, 1)
			p.mark(3, 0, 1)
			p.drive(800, 840, 1)
			expectQuery(t, p.end(), neverStalls, `^1 pass .*100 %.*trial 1\)\nerror .*trial 2\)\nerror .*49 s.*trial 3\)\n`)
		})
	}
}

func TestResetExcusesNoSilentRobot(t *testing.T) {
	p := newPartedRecording(t, "silent.log", "cave/a", "cave/b", "other/c")
	for tenths := 1; tenths <= 300; tenths++ {
		if tenths == 100 || tenths == 200 {
			p.mark(uint32(tenths/100), 0, 1)
		}
		p.step(0, tenths, float64(max(0, tenths-100))/10)
		if tenths < 130 || tenths >= 200 {
			p.step(1, tenths, 0)
		}
		if tenths < 50 { // its world is never reset
			p.step(2, tenths, 0)
		}
	}
	expectQuery(t, p.end(), neverStalls+" --per-world", `^1 error .* for b, .*cave, trial 1\)\nerror .* for c, .*other, trial 1\)\npass .*cave, trial 2\)\n`)
}

func TestLiveNumbersOfTrials(t *testing.T) {
	record := func(speedBefore float64, marks ...uint32) []string {
		p := newPartedRecording(t, "marks.log", "cave/a")
		p.drive(1, 40, speedBefore)
		for i, mark := range marks {
			p.mark(mark, 0)
			p.drive(50*(i+1), 50*(i+1)+40, 1)
		}
		return p.end()
	}
	expectQuery(t, record(0, 1, 2), neverStalls, `^0 (pass .*\n){2}.*is not a trial\n$`)
	expectQuery(t, record(1, 1, 2), neverStalls, `^0 (pass .*\n){3}.*: results number the trials from 1; live, they were 0 to 2\n$`)
	expectQuery(t, record(0, 4, 5, 7), neverStalls, `^0 (pass .*\n){3}.*is not a trial\n.*live, they were 4, 5, 7\n$`)
	expectQuery(t, record(1, 4, 5), "position.x>3.85 --trigger rising --json", `^0 .*"time":4,"subscriptions".*\n.*"trial":4,.*\n.*"trial":5,.*\n$`)
	expectQuery(t, record(1, 4, 5), "position.x>3.85 --trigger rising --json --from +1", `^0 .*"time":4,"subscriptions".*\n.*"trial":4,.*\n.*"trial":5,.*\n`)
}

func TestSummaryOfRules(t *testing.T) {
	p := newPartedRecording(t, "marks.log", "cave/a", "cave/b")
	for trial, speed := range []float64{1, 0.25, 1} {
		p.mark(uint32(trial+1), 0, 1)
		p.drive(50*trial+1, 50*trial+41, speed)
	}
	p.mark(4, 0, 1)
	for tenths := 151; tenths <= 191; tenths++ {
		p.step(0, tenths, 0)
	}
	expectQuery(t, p.end(), "--summary --never position.x>2", `^1 RUNS +PASSED +ERRORS +PASS RATE .*\n +3 +1 +1 +0.33 \[0.06, 0.79\] `)
}

func TestViewPartsPathsAtTrials(t *testing.T) {
	r, sources := openTrials(t, threeResets(t, "whole.log", false))
	defaults, err := scenario.Resolve(scenario.Inputs{})
	if err != nil {
		t.Fatal(err)
	}
	answer, err := viewer.New(r, sources, defaults).Actions()["replay/paths"](t.Context(), []byte("{}"))
	if err != nil {
		t.Fatal(err)
	}
	if text, err := json.Marshal(answer); err != nil || strings.Count(string(text), `"trial_starts":[8,15,22]`) != 2 {
		t.Errorf("got %s and %v", text, err)
	}
}

func TestPlotPartsPathsAtResets(t *testing.T) {
	strokes := func(resets uint32) int {
		p := newPartedRecording(t, "marks.log", "cave/a")
		for trial := range 3 {
			p.mark(min(uint32(trial), resets), 0)
			p.drive(50*trial+1, 50*trial+41, 1)
		}
		picture := filepath.Join(t.TempDir(), "plot.svg")
		expectQuery(t, p.end(), "position.x>9 --plot "+picture, `^0 `)
		text, err := os.ReadFile(picture)
		p.must(err)
		return len(regexp.MustCompile(`d="M[^L"]*(L[^L"]*){40,}"`).FindAll(text, -1))
	}
	if whole, parted := strokes(0), strokes(2); whole != 1 || parted != 3 {
		t.Errorf("the path has %d strokes without resets, and %d with two", whole, parted)
	}
}

func TestResetBetweenFilesPartsTrials(t *testing.T) {
	var files []string
	for trial, speed := range []float64{1, 0.25} {
		p := newPartedRecording(t, "trial.log", "cave/a")
		p.mark(uint32(trial+1), 0)
		p.drive(45*trial+1, 45*trial+41, speed)
		files = append(files, p.end()...)
	}
	const want = `^1 pass .*trial 1\)\nfail .*trial 2\)\n`
	expectQuery(t, files, "--eventually position.x>2", want)
	expectQuery(t, []string{files[1], files[0]}, "--eventually position.x>2", want)
}

func TestFilesOfOneWorldAreMatchedByTheirResets(t *testing.T) {
	record := func(robot string, speeds ...float64) string {
		p := newPartedRecording(t, robot+".log", "cave/"+robot)
		for trial, speed := range speeds {
			p.mark(uint32(trial), 0)
			p.drive(50*trial+1, 50*trial+41, speed)
		}
		return p.end()[0]
	}
	a := record("a", 0.25, 0.25, 1)
	b := record("b", 0, 0.25, 1) // at rest until the first reset
	const want = `^1 pass .*trial 1\)\npass .*100 %.*trial 2\)\n(fail .*trial 3\)\n){2}`
	expectQuery(t, []string{a, b}, "--never position.x>2", want)
	expectQuery(t, []string{b, a}, "--never position.x>2", want)
}

func TestSummaryWithoutARuleHasNoPasses(t *testing.T) {
	files := threeResets(t, "whole.log", false)
	expectQuery(t, files, "--per-robot --summary --csv", `^0 robot,world,runs,errors,collisions`)
	expectQuery(t, files, "--per-robot --summary --json", `^0 .*"passed":null,"pass_interval":null`)
}

func TestOrderOfFilesChangesNoTrial(t *testing.T) {
	record := func(world string, trial int) string {
		p := newPartedRecording(t, world+".log", world+"/"+world+"-r0")
		p.mark(uint32(trial+1), 0)
		p.drive(45*trial+1, 45*trial+41, 1/float64(1+3*trial))
		return p.end()[0]
	}
	files := []string{record("a", 0), record("a", 1), record("b", 1), record("b", 0)}
	expectQuery(t, files, "--eventually position.x>2", `^1 pass .*trial 1\)\n(fail .*trial 2\)\n){2}$`)
}
