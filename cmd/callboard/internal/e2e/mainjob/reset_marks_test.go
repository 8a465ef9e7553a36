package mainjob

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/player"
)

// mark gives the next readings of some robots an Annotation.Trial.
func (p *partedRecording) mark(trial uint32, robots ...int) {
	for _, robot := range robots {
		p.annotate(robot, player.Annotation{Trial: trial})
	}
}

func (p *partedRecording) annotate(robot int, a player.Annotation) {
	base := *p.bases[robot]
	base.Annotation = a
	p.bases[robot] = &base
	p.event(robot, recording.Record{Kind: recording.Known, Device: &base})
}

// drive writes the steps from first to last of all robots, which start at x = 0 and drive at a speed in m/s.
func (p *partedRecording) drive(first, last int, speed float64) {
	for tenths := first; tenths <= last; tenths++ {
		if !p.now.IsZero() {
			p.now = time.Unix(1e9, int64(tenths)*1e8)
		}
		p.steps(tenths, tenths, speed*float64(tenths-first)/10)
	}
}

// threeResets waits at rest from 2 to 5 s, and then has trials of 4 s, in which its robots drive 4, 1 and 4 m.
// Each reset takes 3 s. If it is rotated, its first part has only the wait.
func threeResets(t *testing.T, name string, isRotated bool) []string {
	p := newPartedRecording(t, name, "cave/a", "cave/b")
	if name == "arrivals.mcap" {
		p.now = time.Unix(1e9, 0)
	}
	rotate := func() {
		if isRotated {
			p.rotate()
		}
	}
	p.mark(5, 0, 1)
	p.drive(20, 50, 0)
	p.mark(6, 0, 1)
	rotate()
	p.drive(80, 120, 1)
	rotate()
	p.mark(9, 0, 1)
	p.drive(150, 190, 0.25)
	p.mark(10, 0, 1)
	p.drive(220, 260, 1)
	return p.end()
}

func TestResetsBeginTrials(t *testing.T) {
	for name, isRotated := range map[string]bool{"whole.log": false, "arrivals.mcap": false, "parts.log": true, "parts.mcap": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := threeResets(t, name, isRotated)
			const note = `callboard query: \S+: no robot moved before the first reset, so @2.000 to @5.000 is not a trial\n.*live, they were 6, 9, 10\n$`
			expectQuery(t, files, "--eventually position.x>2 --robot a", `^1 pass .*100 %.*trial 1\)\nfail .*by 19.000 .*100 %.*trial 2\)\npass .*100 %.*trial 3\)\n`+note)
			expectQuery(t, files, "--eventually position.x>2 --csv", `,arrival,trial\n.*,pass,.*,2.1,1\n.*,2\n.*,2\n.*,pass,.*,2.1,3\n`)
			expectQuery(t, files, "--per-robot --robot b", `^0 .*\n *1 .* 4.000 +0\n *2 .* 1.000 +0\n *3 .* 4.000 +0\n`+note)
			expectQuery(t, files, "--never fleet_max(position.x)>9", `^0 (pass .*coverage 100 %.*\n){3}`)
			expectQuery(t, files, "position.x>2 --episodes --robot a --json", `"start":10.1,"end":12,.*"trial":1}\n.*"start":24.1,"end":26,.*"trial":3}\n`)
			expectQuery(t, files, "--never position.x>2 --from 13 --to 20", `^0 pass .*100 %.*trial 2\)\n`)
			expectQuery(t, files, "position.x>3.95", `^0 (. position2d:0 (12|26).000 .*\n){4}$`)
			expectQuery(t, files, "position.x>3.95&&fleet_max(position.x)>1 --trigger rising", `^0 (. \S+ (12|26).000 .*\n){4}.*only odometry.*\n$`)
			expectView(t, files, "", `finished: 308 messages`)
			expectView(t, files, "--from +13 --to +17", `finished: 82 messages`)

			r, _ := openTrials(t, files)
			if err := r.Cue(23); err != nil || r.Progress().At.Round(time.Millisecond) != 21*time.Second {
				t.Errorf("cue at 23 s: got %+v and %v, want 21 s", r.Progress(), err)
			}
			_, stdout, stderr := commandtest.RunProgram(t.Context(), append([]string{"check"}, files...)...)
			if !regexp.MustCompile(`3 trials`).MatchString(stdout) || regexp.MustCompile(`warning`).MatchString(stdout+stderr) {
				t.Errorf("check: got\n%s%s", stdout, stderr)
			}
		})
	}
}

func TestSummaryOfTrials(t *testing.T) {
	files := threeResets(t, "whole.log", false)
	const flags = "--summary --measure x=position.x --eventually position.x>2"
	const statistics = ` +0.0 \[0.0, 0.0\] +%s +1.500 \[-0.651, 3.651\] +0.866(?: +\S+ \[\S+ \S+\]){3} +2.10 \[2.10, 2.10\] +2 +1\n`
	expectQuery(t, files, flags, `^1 RUNS +PASSED .*\n +3 +2 +0 +0.67 \[0.21, 0.94\]`+fmt.Sprintf(statistics, `6.0 \[-2.6, 14.6\]`))
	expectQuery(t, files, flags+" --per-robot", `^1 ROBOT +RUNS +ERRORS .*\na +3 +0`+fmt.Sprintf(statistics, `3.0 \[-1.3, 7.3\]`)+`b +3 `)
	expectQuery(t, files, "--summary --per-robot --csv", `^0 robot,world,runs,.*\na,.*\nb,.*\n`)
}

func TestWhyCountsFromBeforeFirstReset(t *testing.T) {
	file := threeResets(t, "whole.log", false)[0]
	_, stdout, stderr := commandtest.RunProgram(t.Context(), "why", "--file", file, "--at", "+21", "a", "position.x > 0.9")
	if !regexp.MustCompile(`(?s)true.*At timestamp @23.000`).MatchString(stdout) {
		t.Errorf("got\n%s%s", stdout, stderr)
	}
}

func TestTrialsOfMarks(t *testing.T) {
	const passes = `pass .*100 %.*\n`
	for name, c := range map[string]struct {
		write func(p *partedRecording)
		want  string
	}{
		"a drive before the first reset is a trial": {func(p *partedRecording) {
			p.drive(1, 40, 0.1)
			p.mark(1, 0, 1)
			p.drive(50, 90, 1)
		}, `^1 fail .*trial 1\)\nfail .*trial 1\)\npass .*trial 2\)\n.*they were 0, 1\n$`},
		"a rest after a reset is a trial": {func(p *partedRecording) {
			p.drive(1, 40, 1)
			p.mark(1, 0, 1)
			p.drive(50, 90, 0)
			p.mark(2, 0, 1)
			p.drive(100, 140, 1)
		}, `^1 pass .*trial 1\)\n(fail .*trial 2\)\n){2}pass .*trial 3\)\n.*they were 0 to 2\n$`},
		"a single trial": {func(p *partedRecording) {
			p.steps(1, 40, 3)
			p.mark(1, 0, 1)
			p.drive(50, 90, 0.1)
		}, `^1 (fail .*100 %\)\n){2}.*is not a trial\n$`},
		"a restart of the broker": {func(p *partedRecording) {
			p.mark(1, 0, 1)
			p.drive(1, 20, 0.1)
			p.mark(0, 0, 1)
			p.drive(21, 60, 1)
			p.mark(1, 0, 1)
			p.drive(70, 110, 1)
		}, `^0 (` + passes + `){2}.*they were 1, 1\n$`},
		"a robot that is marked late": {func(p *partedRecording) {
			p.mark(5, 0)
			p.drive(1, 20, 0.1)
			p.mark(5, 1)
			p.drive(21, 60, 1)
		}, `^0 ` + passes + `$`},
		"a robot that is never marked": {func(p *partedRecording) {
			p.drive(1, 40, 1)
			p.mark(1, 0)
			p.drive(50, 90, 1)
		}, `^0 (` + passes + `){2}.*they were 0, 1\n$`},
		"a reading that arrives after the reset": {func(p *partedRecording) {
			p.drive(1, 40, 0.1)
			p.step(0, 41, 3)
			p.mark(1, 0)
			p.step(0, 50, 0)
			p.step(1, 41, 3)
			p.mark(1, 1)
			p.step(1, 50, 0)
			p.drive(51, 90, 0.1)
		}, `^1 pass .*trial 1\)\n(fail .*trial 2\)\n){2}.*they were 0, 1\n$`},
		"readings during the reset": {func(p *partedRecording) {
			p.drive(1, 10, 0)
			p.annotate(0, player.Annotation{Resetting: true})
			p.annotate(1, player.Annotation{Resetting: true})
			p.steps(11, 49, 3)
			p.mark(1, 0, 1)
			p.drive(50, 90, 1)
		}, `^0 ` + passes + `.*@0.100 to @1.000 is not a trial\n$`},
		"a reset after each restart of Stage": {func(p *partedRecording) {
			for trial := range uint32(2) {
				p.drive(1, 20, 0)
				p.rotate()
				p.mark(1+trial, 0, 1)
				p.drive(30, 70, 1)
				p.rotate()
			}
		}, `^0 (` + passes + `){2}(.*is not a trial\n){2}$`},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPartedRecording(t, "marks.log", "cave/a", "cave/b")
			c.write(p)
			expectQuery(t, p.end(), "--eventually position.x>2", c.want)
		})
	}
}

func TestWorldsAreResetIndependently(t *testing.T) {
	p := newPartedRecording(t, "worlds.mcap", "one/a", "other/b")
	for step := 1; step <= 150; step++ {
		p.now = time.Unix(1e9, int64(step)*1e8)
		if step%50 == 20 {
			p.mark(uint32(1+step/50), 0)
		}
		if step == 90 {
			p.mark(1, 1)
		}
		if step%50 < 5 || step%50 >= 20 {
			p.step(0, step, float64(max(0, step-20))/10)
		}
		p.step(1, step, float64(step)/10)
	}
	const want = `^0 .*100 %, world one, trial 1\)\n.*100 %, world other, trial 1\)\n.*100 %, world one, trial 2\)\n.*100 %, world other, trial 2\)\n` +
		`.*100 %, world one, trial 3\)\n.*first reset of one, .*\n.*they were 0, 1 in other\n$`
	expectQuery(t, p.end(), neverStalls+" --per-world", want)
}
