package mainjob

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/soaktest"
	"callboard/player"
	"callboard/player/iface"
)

// partedRecording writes a recording in parts, as the recorder does.
type partedRecording struct {
	t      *testing.T
	name   string
	paths  []string
	out    *bytes.Buffer
	writer recording.PartWriter
	bases  []*player.Device
	now    time.Time // the arrival time of the next records, if it is set
	// isOld leaves out what release 0.8 did not write.
	isOld bool
}

// newPartedRecording takes robots as WORLD/NAME. A name such as old.log gives the format of release 0.8.
func newPartedRecording(t *testing.T, name string, robots ...string) *partedRecording {
	p := &partedRecording{t: t, name: filepath.Join(t.TempDir(), name), isOld: strings.HasPrefix(name, "old")}
	for i, robot := range robots {
		world, robot, _ := strings.Cut(robot, "/")
		p.bases = append(p.bases, &player.Device{Addr: player.Addr{Robot: uint32(6665 + i), Interf: player.InterfacePosition2D}, Robot: robot, World: world})
	}
	p.beginPart()
	return p
}

func (p *partedRecording) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *partedRecording) beginPart() {
	var err error
	p.out = &bytes.Buffer{}
	if filepath.Ext(p.name) == ".log" {
		p.writer, err = recording.NewLogWriter(p.out)
	} else {
		p.writer, err = recording.NewMCAPWriter(recording.MCAPConfig{W: p.out, Plain: true})
	}
	p.must(err)
	previous := ""
	if len(p.paths) > 0 {
		previous = p.paths[len(p.paths)-1]
	}
	if !p.isOld {
		p.must(p.writer.BeginPart(previous))
	}
	p.paths = append(p.paths, recording.PartName(p.name, len(p.paths)+1))
	for robot := range p.bases {
		p.event(robot, recording.Record{Kind: recording.Up, Continued: previous != ""})
	}
}

func (p *partedRecording) event(robot int, rec recording.Record) {
	base := p.bases[robot]
	rec.Robot = base.Robot
	rec.World = base.World
	rec.Logged = p.now
	if rec.Kind == recording.Up {
		rec.Devices = []*player.Device{base}
	}
	p.must(p.writer.Write(&rec))
}

// step writes a robot's position at a number of tenths of a second.
func (p *partedRecording) step(robot, tenths int, x float64) {
	base := p.bases[robot]
	header := player.Header{Addr: base.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(tenths) / 10}
	p.event(robot, recording.Record{Kind: recording.Data, Device: base, Header: header, Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: x}}})
}

// steps writes the steps from first to last of all robots.
func (p *partedRecording) steps(first, last int, x float64) {
	for tenths := first; tenths <= last; tenths++ {
		for robot := range p.bases {
			p.step(robot, tenths, x)
		}
	}
}

func (p *partedRecording) reconnect(robot int) {
	p.event(robot, recording.Record{Kind: recording.Down})
	p.event(robot, recording.Record{Kind: recording.Up})
}

func (p *partedRecording) rotate() {
	if !p.isOld {
		p.writer.ContinueIn(recording.PartName(p.name, len(p.paths)+1))
	}
	p.end()
	p.beginPart()
}

func (p *partedRecording) end() []string {
	p.must(p.writer.Close())
	p.must(os.WriteFile(p.paths[len(p.paths)-1], p.out.Bytes(), 0o600))
	return p.paths
}

// expectQuery runs a query, and matches its status, stdout and stderr with a pattern.
func expectQuery(t *testing.T, files []string, flags, want string) {
	t.Helper()
	code, stdout, stderr := commandtest.RunProgram(t.Context(), slices.Concat([]string{"query"}, files, strings.Fields(flags))...)
	if got := fmt.Sprintf("%d %s%s", code, stdout, stderr); !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("%s: got\n%swant %s", flags, got, want)
	}
}

func TestEvidenceOfInstancesInLog(t *testing.T) {
	record := func(fastSteps, slowSteps int) []string {
		p := newPartedRecording(t, "two.log", "fast/a", "slow/b")
		for step := 1; step <= 400; step++ {
			if step <= fastSteps {
				p.step(0, step, 0)
			}
			if step%4 == 0 && step <= slowSteps {
				p.step(1, step/4, 0)
			}
			if step%150 == 0 {
				p.rotate()
			}
		}
		return p.end()
	}
	const rule = "--never position.stall --per-world"
	expectQuery(t, record(400, 400), rule, `^0 pass .*100 %, world fast\)\npass .*100 %, world slow\)\n$`)
	expectQuery(t, record(400, 400), rule+" --to @5", `^0 pass .*100 %, world fast\)\npass .*100 %, world slow\)\n`)
	expectQuery(t, record(400, 200), rule, `^1 pass .*fast\)\nerror .* (49|50)\S* % for b, below 90 %`)
	expectQuery(t, record(200, 400), rule, `^1 error .* for a, .*\npass .*100 %, world slow`)
}

func TestEvidenceOfTrials(t *testing.T) {
	for _, name := range []string{"restarts.log", "restarts.mcap"} {
		p := newPartedRecording(t, name, "cave/a", "cave/b")
		p.steps(50, 100, 3)
		p.reconnect(0)
		p.reconnect(1)
		p.steps(1, 20, 1)
		p.rotate()
		p.steps(21, 40, 1)
		p.step(0, 1, 4) // without a new session, and before the last reading of b
		p.step(1, 41, 1)
		p.step(1, 1, 4)
		p.steps(2, 30, 4)
		files := p.end()
		expectQuery(t, files, "--eventually position.x>2", `^1 pass .*100 %.*trial 1\)\nfail .* a by 4.100 .*100 %.*trial 2\)\nfail .* b .*trial 2\)\npass .*100 %.*trial 3\)\n$`)
		expectQuery(t, files, "--eventually position.x>2 --csv", `,arrival,trial\n.*,pass,.*,0,1\n.*,2\n.*,2\n.*,pass,.*,0,3\n$`)
		expectQuery(t, files, "--measure x=position.x --warm-up 1 --csv", `^0 .*,trial\n.*,3,3,3,3,.*,1\n.*,1,1,1,1,.*,2\n.*,4,4,4,4,.*,3\n$`)
		expectQuery(t, files, "position.x>2 --summary --robot a --csv", `,trial\nquery,a,51,.*,1\nquery,a,0,.*,2\nquery,a,30,.*,3\n$`)
		expectQuery(t, files, "position.x>2 --episodes --robot a --json", `"start":5,"end":10,.*"trial":1}\n.*"start":0.1,"end":3,.*"trial":3}\n$`)
		// a has streamed while it stood, so it is not parked in the last tick of trial 2, which only b reports.
		expectQuery(t, files, "--never fleet_max(position.x)>9", `^0 pass .*coverage 100 %.*\npass .*coverage 98.7 %.*\npass .*coverage 100 %.*\n`)
		expectQuery(t, files, "--eventually position.x>2 --from @6", `^0 pass .*trial 1\)\n.*leaves out these trials: 2, 3`)
	}

	p := newPartedRecording(t, "absent.log", "cave/a", "cave/b")
	p.steps(1, 50, 0)
	p.reconnect(0)
	p.event(1, recording.Record{Kind: recording.Down})
	for step := 1; step <= 50; step++ {
		p.step(0, step, 0)
	}
	expectQuery(t, p.end(), "--never position.stall", `^1 pass .*trial 1\)\nerror .*0 % for b.*trial 2\)`)

	p = newPartedRecording(t, "one-restarts.log", "one/a", "other/b")
	for step := range 100 {
		p.step(0, 1+step, 0)
		p.step(1, 1+step%50, 0)
	}
	expectQuery(t, p.end(), "--never position.stall --per-world", `^0 .*100 %, world one, trial 1\)\n.*100 %, world other, trial 1\)\n.*100 %, world other, trial 2\)\n$`)

	for name, stamp := range map[string]func(robot, step int) int{
		"one robot reboots": func(robot, step int) int { return 1 + step%(100-50*robot) },
		"a corrected clock": func(_, step int) int { return 1000 + step - step/50*20 },
		"one wrong stamp":   func(_, step int) int { return (1 + step) * min(1, (step-50)*(step-50)) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartedRecording(t, "one.log", "cave/a", "cave/b")
			for step := range 100 {
				p.step(0, stamp(0, step), float64(step))
				p.step(1, stamp(1, step), float64(step))
			}
			expectQuery(t, p.end(), "--eventually position.x>90", `^0 pass [^,\n]*\n`)
		})
	}
}

func TestEvidenceOfParts(t *testing.T) {
	for _, name := range []string{"day.log", "day.mcap", "old.log", "old.mcap"} {
		t.Run(name, func(t *testing.T) {
			p := newPartedRecording(t, name, "lab/a")
			for part := range 3 {
				p.steps(1+10*part, 10+10*part, float64(part))
				p.rotate()
			}
			parts := p.end()
			expectQuery(t, parts, "--never position.x>9", `^0 pass .*100 %.*\n$`)
			expectQuery(t, parts[:3], "--never position.x>9", `^0 pass .*100 %.*\n$`)
			expectQuery(t, parts, "--never position.x>1", `^1 fail .* at 2.100 s`)
			expectQuery(t, parts[:1], "--never position.x>1", `^1 error .*continues in \S*-2\.`)
			expectQuery(t, parts[:1], "--never position.x>1 --allow-damaged", `^0 pass`)
			expectQuery(t, parts[:1], "position.x>1", `^0 .*warning: the recording continues in`)
			expectQuery(t, parts[1:], "--never position.x<1", `^1 error .*begins before this part`)
			expectQuery(t, []string{parts[0], parts[2]}, "--never position.x==1", `^1 error .*continues in`)

			if code, stdout, stderr := commandtest.RunProgram(t.Context(), append([]string{"check"}, parts...)...); code != 0 || strings.Contains(stdout+stderr, "warning") {
				t.Errorf("check: status %d\n%s%s", code, stdout, stderr)
			}
			env := &cmdutil.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }}
			_, sources, err := recordingcmd.OpenReplay(t.Context(), env, parts, recordingcmd.NewPlayback(), false, nil)
			recordingcmd.CloseRuns(sources)
			if err != nil || len(sources) != 3 {
				t.Errorf("replay has %d parts: %v", len(sources), err)
			}
		})
	}
}

// damageRandomly changes the bytes of a file in one random way.
func damageRandomly(random *rand.Rand, data []byte, target int) (damaged []byte, how string) {
	from := random.IntN(len(data))
	if target >= 0 && random.IntN(2) == 0 {
		from = max(0, target-random.IntN(2)*random.IntN(100))
	}
	to := min(len(data), from+1+random.IntN(1<<random.IntN(16)))
	switch random.IntN(7) {
	case 0:
		return data[:from], fmt.Sprint("cut at ", from)
	case 1:
		return data[:bytes.LastIndexByte(data[:from], '\n')+1], fmt.Sprint("cut before the line at ", from)
	case 2:
		return data[to:], fmt.Sprint("beginning cut at ", to)
	case 3:
		from = bytes.LastIndexByte(data[:from], '\n') + 1
		to += bytes.IndexByte(data[to:], '\n') + 1
		return slices.Delete(data, from, to), fmt.Sprint("lines removed at ", from, to)
	case 4:
		clear(data[from:to])
	case 5:
		for i := from; i < to; i++ {
			data[i] = byte(random.Uint32())
		}
	case 6:
		copy(data[from:to], bytes.ReplaceAll(data[from:to], []byte("7"), []byte("0")))
	}
	return data, fmt.Sprint("overwritten at ", from, to)
}

// Damage never turns a failure into a pass.
func TestEvidenceUnderDamage(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for i := range soaktest.Count(t, 600) {
		seed := first + i
		random := rand.New(rand.NewPCG(seed, 0))
		p := newPartedRecording(t, []string{"day.log", "day.log", "day.mcap"}[random.IntN(3)], []string{"lab/a", "lab/b"}[:1+random.IntN(2)]...)
		trials := 1 + random.IntN(3)
		badTrial := random.IntN(trials)
		badStep := 1 + random.IntN(150)
		for trial := range trials {
			for step := 1; step <= 150; step++ {
				switch {
				case trial == badTrial && step == badStep:
					p.steps(step, step, 7)
				case trial == badTrial:
					p.steps(step, step, 0)
				default:
					p.steps(step, step, 1)
				}
				if random.IntN(150) == 0 {
					p.rotate()
				}
			}
		}
		parts := p.end()
		rule := [][]string{{"--never", "position.x > 5"}, {"--eventually", "position.x == 1"}}[random.IntN(2)]
		expectQuery(t, parts, rule[0]+" "+strings.ReplaceAll(rule[1], " ", ""), `(?m)^(1 )?fail`)

		var given, damages []string
		victim := random.IntN(len(parts))
		for i, path := range parts {
			switch {
			case i != victim && random.IntN(8) > 0:
			case random.IntN(5) == 0:
				p.must(os.Remove(path))
				damages = append(damages, path+" removed")
				continue
			default:
				data, err := os.ReadFile(path)
				p.must(err)
				data, how := damageRandomly(random, data, bytes.Index(data, []byte("7.000 +0")))
				p.must(os.WriteFile(path, data, 0o600))
				damages = append(damages, path+" "+how)
			}
			given = append(given, path)
		}
		code, stdout, stderr := commandtest.RunProgram(t.Context(), slices.Concat([]string{"query", "--json"}, rule, given)...)
		if code == 0 {
			t.Errorf("seed %d: %q passes after %q:\n%s%s", seed, rule, damages, stdout, stderr)
		}
	}
}

func TestAllowDamagedExcusesOnlyWhatIsMissing(t *testing.T) {
	record := func(lacksEnd bool) []string {
		p := newPartedRecording(t, "run.log", "cave/a", "cave/b")
		p.steps(1, 5, 0)
		p.event(1, recording.Record{Kind: recording.Lost, Count: 1})
		p.steps(6, 10, 0)
		if lacksEnd {
			p.event(1, recording.Record{Kind: recording.Lost, Cause: recording.UnconfirmedEnd})
		}
		for tenths := 11; tenths <= 300; tenths++ {
			p.step(0, tenths, 0)
		}
		return p.end()
	}
	const flags = "--never position.x>1 --allow-damaged"
	expectQuery(t, record(true), flags, `^0 pass`)
	expectQuery(t, record(true), flags+" --min-coverage 0.9", `^1 error .* for b, below 90 %`)
	expectQuery(t, record(false), flags, `^1 error .* for b, below 90 %`)
}

func TestALastLossExcusesOnlyTheEnd(t *testing.T) {
	const refusal = `^1 error .* for b, below 90 %`
	for name, c := range map[string]struct {
		first, last int // tenths of a second, of b's messages
		isDown      bool
		want        string
	}{
		"an early end":       {1, 200, false, `^0 pass`},
		"a late start":       {251, 300, false, refusal},
		"both":               {101, 200, false, refusal},
		"after a disconnect": {1, 10, true, refusal},
	} {
		t.Run(name, func(t *testing.T) {
			for _, loss := range []recording.Record{{Kind: recording.Lost, Count: 100}, {Kind: recording.Lost, Cause: recording.UnconfirmedEnd}} {
				p := newPartedRecording(t, "run.log", "cave/a", "cave/b")
				for tenths := 1; tenths <= 300; tenths++ {
					p.step(0, tenths, 0)
					if c.first <= tenths && tenths <= c.last {
						p.step(1, tenths, 0)
					}
					if c.isDown && tenths == c.last {
						p.event(1, recording.Record{Kind: recording.Down})
					}
				}
				p.event(1, loss)
				expectQuery(t, p.end(), "--never position.x>1 --allow-damaged", c.want)
			}
		})
	}
}

func TestALastLossExcusesNoTimeAway(t *testing.T) {
	p := newPartedRecording(t, "run.log", "cave/a", "cave/b")
	p.steps(1, 10, 0)
	p.event(1, recording.Record{Kind: recording.Down})
	for tenths := 11; tenths <= 300; tenths++ {
		p.step(0, tenths, 0)
	}
	p.event(1, recording.Record{Kind: recording.Up})
	p.event(1, recording.Record{Kind: recording.Lost, Cause: recording.UnconfirmedEnd})
	expectQuery(t, p.end(), "--never position.x>1 --allow-damaged", `^1 error .* for b, below 90 %`)
}

// Robot c ends before the range, so it does not show that b began late.
func TestALastLossExcusesTheEndOfARange(t *testing.T) {
	p := newPartedRecording(t, "run.log", "cave/a", "cave/b", "cave/c")
	p.steps(1, 170, 0)
	for tenths := 171; tenths <= 300; tenths++ {
		p.step(0, tenths, 0)
		if tenths <= 250 {
			p.step(1, tenths, 0)
		}
	}
	p.event(1, recording.Record{Kind: recording.Lost, Cause: recording.UnconfirmedEnd})
	rules := filepath.Join(t.TempDir(), "rules.toml")
	p.must(os.WriteFile(rules, []byte(`
[[rule]]
name = "of-two"
when = "position.x > 1"
expect = "never"
robots = ["a", "b"]

[[rule]]
name = "of-all"
when = "position.x > 1"
expect = "never"
`), 0o600))
	expectQuery(t, p.end(), "--allow-damaged --from 20 --config "+rules, `^1 pass +of-two.*\nerror +of-all.* for c,`)
}

func TestAllowDamagedExcusesGapsOfAnyLength(t *testing.T) {
	for gap := 2; gap <= 12; gap++ { // tenths of a second, around the timeout
		p := newPartedRecording(t, "run.log", "cave/a")
		for first := 1; first < 300; first += 10 + gap {
			p.steps(first, first+10, 0)
			p.event(0, recording.Record{Kind: recording.Lost, Count: uint64(gap - 1)})
		}
		expectQuery(t, p.end(), "--never position.x>1 --allow-damaged", `^0 pass`)
	}
}

// The robot's odometry goes on, so its laser alone decides the coverage. That sends for scannedTenths of the 300.
func TestAllowDamagedExcusesNoDeadLaser(t *testing.T) {
	record := func(scannedTenths int, isLostAfter func(tenths int) bool) []string {
		p := newPartedRecording(t, "run.log", "cave/a")
		base := p.bases[0]
		laser := &player.Device{Addr: player.Addr{Robot: base.Addr.Robot, Interf: player.InterfaceLaser}, Robot: base.Robot, World: base.World}
		p.event(0, recording.Record{Kind: recording.Down})
		p.must(p.writer.Write(&recording.Record{Kind: recording.Up, Robot: base.Robot, World: base.World, Devices: []*player.Device{base, laser}}))
		scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{2, 2, 2}, Intensity: []uint8{0, 0, 0}}
		for tenths := 1; tenths <= 300; tenths++ {
			p.step(0, tenths, 0)
			if tenths <= scannedTenths {
				header := player.Header{Addr: laser.Addr, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: float64(tenths) / 10}
				p.event(0, recording.Record{Kind: recording.Data, Device: laser, Header: header, Payload: scan})
			}
			if isLostAfter(tenths) {
				p.event(0, recording.Record{Kind: recording.Lost, Count: 1})
			}
		}
		return p.end()
	}
	for name, isLostAfter := range map[string]func(int) bool{
		"a last loss":     func(tenths int) bool { return tenths == 300 },
		"frequent losses": func(tenths int) bool { return tenths%3 != 0 },
	} {
		t.Run(name, func(t *testing.T) {
			for _, rule := range []string{"laser.min<1", `other("a",laser.min)<1`} {
				flags := "--allow-damaged --never " + rule
				expectQuery(t, record(300, isLostAfter), flags, `^0 pass`)
				expectQuery(t, record(195, isLostAfter), flags, `^1 error .*its coverage is 6[5-8](\.\d+)? % for a, below 90 %`)
			}
		})
	}
}

func TestEmptyLastPartWithARobotThatNeverAnswered(t *testing.T) {
	p := newPartedRecording(t, "run.log", "cave/a")
	absent := recording.Record{Kind: recording.Lost, Cause: recording.NoAnswer, Robot: "b"}
	p.must(p.writer.Write(&absent))
	p.steps(1, 50, 0)
	p.rotate()
	p.must(p.writer.Write(&absent))
	expectQuery(t, p.end(), "--never position.x>1 --robot a", `^0 pass`)
}

func TestDamageExcusesNoSilentRobot(t *testing.T) {
	p := newPartedRecording(t, "old.log", "cave/a", "cave/b")
	p.steps(1, 450, 0)
	for tenths := 451; tenths <= 600; tenths++ {
		p.step(0, tenths, 0)
	}
	path := p.end()[0]
	whole, err := os.ReadFile(path)
	p.must(err)
	lineAt := func(stamp string) int { return bytes.Index(whole, []byte("\n"+stamp)) + 1 }
	for name, data := range map[string][]byte{
		"zeros":  slices.Concat(whole[:lineAt("0000000002.000")], make([]byte, 200_000), whole[lineAt("0000000002.100")-1:]),
		"a hole": slices.Concat(whole[:lineAt("0000000002.000")], make([]byte, 50_000), whole[lineAt("0000000022.000")-1:]),
	} {
		t.Run(name, func(t *testing.T) {
			p.must(os.WriteFile(path, data, 0o600))
			expectQuery(t, []string{path}, "--never position.x>1 --allow-damaged", `^1 error .* for b, below 90 %`)
			expectQuery(t, []string{path}, "--never position.x>1 --allow-damaged --robot a", `^0 pass`)
		})
	}
}

func TestLineWithoutValuesIsDamage(t *testing.T) {
	p := newPartedRecording(t, "old.log", "cave/a")
	p.steps(1, 100, 0)
	path := p.end()[0]
	data, err := os.ReadFile(path)
	p.must(err)
	data = regexp.MustCompile(`(?m)^(0000000002\.000 .* position2d 00 001 001) .*$`).ReplaceAll(data, []byte("$1"))
	p.must(os.WriteFile(path, data, 0o600))
	expectQuery(t, []string{path}, "--never position.x>1", `^1 error .*the recording is damaged`)
}
