package mainjob

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/mcap"
	"callboard/internal/testing/studytest"
	"callboard/player"
	"callboard/player/iface"
)

func saveStudy(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "study.mcap")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// A compressed file has no index, and is always read whole.
func TestStoredIndexChangesNoAnswer(t *testing.T) {
	for seed := range uint64(24) {
		random := rand.New(rand.NewPCG(seed, 1))
		faults := []float64{0, 0.001, 0.01}[seed%3]
		content := studytest.MCAP(studytest.Config{Seed: seed, Worlds: 1 + random.IntN(2), Steps: 600, Faults: faults, HasArrivals: random.IntN(2) == 0})
		files := []string{saveStudy(t, content), saveStudy(t, studytest.WithoutIndex(content)), saveStudy(t, compressed(t, content))}
		from := random.IntN(62)
		bounds := fmt.Sprintf("--from @%d --to @%d", from, from+1+random.IntN(5))
		for _, command := range []string{
			"query FILE --never position.x>5 --eventually position.speed>0.9",
			"query FILE --never laser.min<0.02 --eventually position.speed>0.5 --per-world " + bounds,
			"query FILE --measure v=position.speed --per-robot --csv " + bounds,
			"query FILE laser.min<0.5&&position.x>prev.position.x --csv " + bounds,
			"query FILE position.speed>0.5 --episodes " + strings.ReplaceAll(bounds, "@", "+"),
			"query FILE position.speed>0.5 --trigger rising --for 1 " + bounds,
			"query FILE once(laser.min<0.01,20) --summary " + bounds,
			fmt.Sprintf("why r1 laser.min<2&&position.speed>0.3 --file FILE --at @%d", from),
			fmt.Sprintf("why r0 --file FILE --at +%d", from),
		} {
			var answers []string
			for _, file := range files {
				code, stdout, stderr := commandtest.RunProgram(t.Context(), strings.Fields(strings.Replace(command, "FILE", file, 1))...)
				answers = append(answers, strings.ReplaceAll(fmt.Sprint(code, " ", stdout, stderr), file, "FILE"))
			}
			if len(slices.Compact(slices.Clone(answers))) > 1 || strings.HasPrefix(answers[0], "2 callboard query") {
				t.Fatalf("seed %d, %s:\nstored: %s\nfresh: %s\ncompressed: %s", seed, command, answers[0], answers[1], answers[2])
			}
		}
	}
}

func TestRangeNoticesDamageInAllThatItJudges(t *testing.T) {
	content := studytest.MCAP(studytest.Config{Worlds: 1, Steps: 600})
	summary, err := mcap.ReadSummary(bytes.NewReader(content), int64(len(content)), "study")
	if err != nil {
		t.Fatal(err)
	}
	chunk := summary.Chunks[20]
	content[chunk.Offset+chunk.Length-9] ^= 0xff
	files := []string{saveStudy(t, content)}
	for flags, want := range map[string]string{
		"":                            `^1 error .*damaged`,
		"--from @20 --to @21":         `^1 error .*damaged`,
		"--from @40 --to @41 --for 1": `^1 error .*damaged`,
		"--from @40 --to @41":         `^0 pass .*100 %\)\n$`,
		"--to @10":                    `^0 pass .*100 %\)\n$`,
	} {
		expectQuery(t, files, neverStalls+" "+flags, want)
	}
}

// move writes the steps from first to last of the first robot, which drives from x at a speed in m/s.
func (p *partedRecording) move(first, last int, x, speed float64) {
	for tenths := first; tenths <= last; tenths++ {
		p.report(tenths, tenths, iface.Position2DData{Pos: iface.Pose2D{Px: x + speed*float64(tenths-first)/10}, Vel: iface.Pose2D{Px: speed}})
	}
}

func TestTimeInWhichRobotsAreUnderwayIsNoTrial(t *testing.T) {
	record := func(resets int) []string {
		p := newPartedRecording(t, "moving.mcap", "cave/a")
		p.move(1, 11, 7, -0.4)
		for i := 1; i <= resets; i++ {
			p.mark(uint32(i), 0)
			p.move(50*i, 50*i+20, 0, 0.1)
		}
		return p.end()
	}
	files := record(3)
	expectQuery(t, files, "--per-robot --summary", `^0 ROBOT +RUNS .*\na +3 +0 .* 0\.2 \[0\.2, 0\.2\]\n(?s:.*)already moving before the first reset, so @0.100 to @1.100 is not a trial`)
	expectQuery(t, files, "--per-robot", `^0 TRIAL .*\n +0 +a +0\.400 .*\n +1 +a +0\.200 .*\n +2 .*\n +3 `)
	expectQuery(t, files, "--eventually position.speed<0.2", `^0 skip .*before trial 1\)\n(pass .*trial [123]\)\n){3}`)
	expectQuery(t, files, "--eventually position.speed<0.2 --json", `^0 \{.*"outcome":"skip".*"trial":0,`)
	expectQuery(t, files, "--never position.x>6", `^1 fail .*before trial 1\)\n(pass .*\n){3}`)
	expectQuery(t, files, "--never position.x>6 --summary", `^1 RUNS +PASSED .*\n +3 +3 (?s:.*)fail .*before trial 1\)`)
	expectQuery(t, files, "--eventually position.speed<0.2 --to @1", `^1 error .*is no trial`)
	expectQuery(t, files, "--eventually position.speed>0.2 --to @1", `^1 error .*is no trial`)
	expectQuery(t, files, "--never position.x>6 --to @1", `^1 fail .*before trial 1\)\n`)
	expectQuery(t, files, "--never position.x>9 --to @1 --summary", `^[12] (?s:.*)--summary has no trial`)
	expectQuery(t, files, "--measure v=position.speed --to @1 --plot "+t.TempDir()+"/v.png", `^[12] (?s:.*)--plot has no trial`)
	expectQuery(t, record(0), "--eventually position.speed<0.2", `^1 fail .*100 %\)\n$`)
}

func TestUnmarkedJumpToTheStartFailsNoTrialSilently(t *testing.T) {
	record := func(driver string, landing float64, steps int) []string {
		p := newPartedRecording(t, "stage.log", "cave/a")
		p.bases[0] = &player.Device{Addr: p.bases[0].Addr, Robot: "a", World: "cave", Driver: driver}
		p.event(0, recording.Record{Kind: recording.Known, Device: p.bases[0]})
		p.move(51-steps, 50, 3, 0.2)
		p.move(51, 100, landing, 0.02)
		return p.end()
	}
	const fast = "--eventually position.speed>0.1"
	expectQuery(t, record("stage", 3, 50), fast, `^1 error .*a jumps back to its start between @5.000 and @5.100.*record --broker`)
	expectQuery(t, record("stage", 3, 50), fast+" --to @5", `^0 pass `)
	expectQuery(t, record("stage", 3, 50), fast+" --from @5.1", `^1 fail `)
	expectQuery(t, record("stage", 3, 50), neverStalls, `^0 pass `)
	expectQuery(t, record("stage", 3, 5), fast, `^1 error .*a jumps back to its start`)
	expectQuery(t, record("stage", 9, 50), fast, `^0 pass `)
	expectQuery(t, record("p2os", 3, 50), fast, `^0 pass `)
}

func TestReadingsInCSVHaveTheirTrial(t *testing.T) {
	p := newPartedRecording(t, "marks.log", "cave/a")
	p.drive(1, 2, 0)
	p.mark(4, 0)
	p.drive(50, 51, 1)
	p.mark(5, 0)
	p.drive(100, 101, 1)
	p.reconnect(0)
	p.drive(1, 2, 1)
	const rows = `^0 seq,robot,interface,index,time,id,state,position.x,trial\n.*,0.1,query,,0,0\n.*,0\n.*,5,query,,0,1\n.*,1\n.*,10,query,,0,2\n.*,2\n.*,0.1,query,,0,3\n.*,3\n`
	files := p.end()
	expectQuery(t, files, "--select position.x --csv", rows)
	expectQuery(t, files, "--select position.x --csv --wide", rows)
	expectQuery(t, files, "--select position.x --csv --from +0.1", `^0 .*,trial\n1,.*,5.1,query,,0.1,1\n2,.*,10.1,query,,0.1,2\n3,.*,3\n`)

	folder := t.TempDir()
	if code, _, stderr := commandtest.RunProgram(t.Context(), "run", "cave", "--wander", "--duration", "0.2", "--seeds", "7-8", "--vary", "GAIN=0.5", "--record", folder); code != 0 {
		t.Fatal(stderr)
	}
	study, _ := filepath.Glob(filepath.Join(folder, "*.mcap"))
	expectQuery(t, study, "--select position.x --robot r0 --csv", `^0 .*,position.x,file,GAIN,seed\n(.*\.mcap,0.5,7\n){2}(.*\.mcap,0.5,8\n){2}`)
}

func TestCompressedRecordingOfACrashIsAnError(t *testing.T) {
	folder := t.TempDir()
	commandtest.RunProgram(t.Context(), "run", "cave", "--controller", "exit 3", "--seeds", "1-2", "--record", folder)
	content, err := os.ReadFile(filepath.Join(folder, "cave-seed-1.mcap"))
	if err != nil {
		t.Fatal(err)
	}
	expectQuery(t, []string{saveStudy(t, compressed(t, content))}, neverStalls, `^1 error .*status 3`)
	commandtest.RunProgram(t.Context(), "run", "cave", "--wander", "--duration", "1", "--seeds", "3", "--record", folder)
	files := []string{filepath.Join(folder, "cave-seed-2.mcap"), filepath.Join(folder, "cave-seed-3.mcap")}
	expectQuery(t, files, neverStalls, `^1 error .*seed-2.*\npass .*seed-3`)
}

func compressed(t *testing.T, content []byte) []byte {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(content); err != nil || z.Close() != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func TestRangeStillMissesARobotThatDiedInAnEarlierPart(t *testing.T) {
	p := newPartedRecording(t, "parts.mcap", "cave/a", "cave/b")
	p.mark(1, 0, 1)
	p.drive(1, 20, 1)
	p.event(1, recording.Record{Kind: recording.Down})
	p.bases = p.bases[:1]
	p.rotate()
	p.drive(21, 22, 1)
	p.rotate()
	p.mark(2, 0)
	p.drive(30, 80, 1)
	files := p.end()
	expectQuery(t, files, neverStalls, `^1 .*\nerror .*trial 2`)
	expectQuery(t, files, neverStalls+" --from @3", `^1 error .*trial 2`)
}

func TestRobotSelectsOnlyTheTrialsAfterItHasJoined(t *testing.T) {
	p := newPartedRecording(t, "parts.mcap", "cave/a")
	p.mark(1, 0)
	p.drive(1, 10, 1)
	p.rotate()
	p.drive(11, 20, 1)
	p.mark(2, 0)
	p.drive(30, 30, 1)
	p.bases = append(p.bases, &player.Device{Addr: player.Addr{Robot: 6666, Interf: player.InterfacePosition2D}, Robot: "b", World: "cave", Annotation: p.bases[0].Annotation})
	p.event(1, recording.Record{Kind: recording.Up})
	p.drive(31, 300, 1)
	expectQuery(t, p.end(), neverStalls+" --robot b", `^0 pass .*trial 2\)\n(?s:.*)leaves out these trials: 1`)
}

func TestAProgramsOwnJumpInAMarkedTrialIsAnError(t *testing.T) {
	record := func(isReset bool) []string {
		p := newPartedRecording(t, "stage.log", "cave/a")
		p.bases[0] = &player.Device{Addr: p.bases[0].Addr, Robot: "a", World: "cave", Driver: "stage"}
		p.annotate(0, player.Annotation{Trial: 1, ReportsResets: true})
		p.move(1, 50, 3, 0.2)
		if isReset {
			p.annotate(0, player.Annotation{Trial: 1, Resetting: true})
			p.move(51, 52, 3, 0)
			p.mark(2, 0)
		}
		p.move(53, 100, 3, 0.02)
		return p.end()
	}
	const fast = "--eventually position.speed>0.1"
	zeroed := newPartedRecording(t, "zeroed.log", "cave/a")
	zeroed.bases[0].Driver = "stage"
	zeroed.annotate(0, player.Annotation{Trial: 1})
	zeroed.move(1, 5, 7, 0)
	zeroed.move(6, 50, 0, 0.2)
	expectQuery(t, zeroed.end(), fast, `^0 pass `)
	expectQuery(t, record(false), fast, `^1 error .*a jumps back to its start`)
	expectQuery(t, record(true), fast, `^1 skip .*before trial 1\)\nfail .*trial 1\)`)
}
