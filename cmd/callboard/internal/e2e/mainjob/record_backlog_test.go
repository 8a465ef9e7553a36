//go:build unix

package mainjob

import (
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

// The first second of the backlog, which no sample shows yet, may count as a delay of the sensors.
func TestASlowLinkDoesNotChangeTheVerdicts(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		network := rig.Of(t)
		r := commandtest.NewReloadRig(t)
		inOwnWorld := func(p *rig.Player, name string) string { return p.Table(name) + "world = \"" + name + "\"\n" }
		failing := network.Player(&rig.Robot{Lasers: 1})
		row := network.Row(
			inOwnWorld(network.Player(&rig.Robot{Lasers: 1}), "near"),
			inOwnWorld(network.Player(&rig.Robot{Lasers: 8}), "far")+inOwnWorld(failing, "failing"),
		)
		row[0].AwaitRobots(3)
		time.AfterFunc(3*time.Second, func() { row[1].Cable.SetPath(row[0].Cable, memnet.Path{Kbit: 200}) })
		time.AfterFunc(14*time.Second, failing.Stop)
		output := filepath.Join(t.TempDir(), "run.mcap")
		r.Contains(r.Succeed("record", "-o", output, "--broker", row[0].URL, "--duration", "20"), "still waiting")
		verdicts := string(r.Finish("query", output, "--never", "position.x > 1000", "--per-world"))
		for _, want := range []string{`pass .*100 %, world near`, `pass .*coverage (100|9[5-9]).* %, world far`, `error .*coverage [67]\d.* %, world failing`} {
			if !regexp.MustCompile(want).MatchString(verdicts) {
				t.Errorf("want %s in\n%s", want, verdicts)
			}
		}
	})
}

// The readings of a backlog are last in the file, but do not end the recording.
func TestABacklogDoesNotHideTheEndOfAWorld(t *testing.T) {
	p := newPartedRecording(t, "run.mcap", "near/a", "far/b")
	for robot, last := range []int{200, 140} {
		for tenths := 10; tenths <= last; tenths++ {
			p.now = time.Unix(1e9, int64(tenths)*1e8)
			if tenths == 100 {
				p.mark(1, robot)
			}
			p.step(robot, tenths, float64(tenths))
		}
	}
	expectQuery(t, p.end(), "--never position.x>999", `^1 pass .*trial 1\)\nerror .*for b, .*trial 2\)`)
}

func TestAMissingEndCountsInLaterTrials(t *testing.T) {
	for _, name := range []string{"run.mcap", "run.log"} {
		p := newPartedRecording(t, name, "near/a", "far/b")
		p.now = time.Unix(1e9, 0)
		p.drive(10, 50, 1)
		p.mark(1, 0)
		for tenths := 60; tenths <= 100; tenths++ {
			p.now = time.Unix(1e9, int64(tenths)*1e8)
			p.step(0, tenths, 0)
		}
		p.event(1, recording.Record{Kind: recording.Lost, Cause: recording.UnconfirmedEnd, MissingFrom: time.Unix(1e9, 5e9)})
		const loss = `error .*the last 5 s of b are missing, from 01:46:45 UTC.*`
		files := p.end()
		expectQuery(t, files, "--never position.x>9", `^1 `+loss+`trial 1\)\n`+loss+`trial 2\)\n`)
		expectQuery(t, files, "--never position.x>9 --robot a", `^0 (pass .*\n){2}`)
	}
}

func TestResultsNameTheFileOfTheirWorld(t *testing.T) {
	var files []string
	for _, world := range []string{"a", "b"} {
		p := newPartedRecording(t, world+".mcap", world+"/"+world+"-r0")
		p.drive(10, 20, 0)
		p.mark(1, 0)
		p.drive(30, 50, 1)
		p.mark(2, 0)
		p.drive(60, 80, 1)
		files = append(files, p.end()...)
	}
	expectQuery(t, files, "--measure position.x --per-world", `(?s)a\.mcap +a .*b\.mcap +b .*a\.mcap +a .*b\.mcap +b `)
	expectQuery(t, files, "--never position.x>9 --robot b-r0", `^0 pass .*b\.mcap, trial 1`)
	expectQuery(t, files, "--never position.x>9 --per-world", `^0 pass .*a\.mcap, world a.*\npass .*b\.mcap, world b`)
	expectQuery(t, files, "--never position.x>9", `b\.mcap: no robot moved before the first reset of b,`)
	expectQuery(t, files, "position.x>1 --summary --csv", `b\.mcap.*b-r0|b-r0.*b\.mcap`)
}
