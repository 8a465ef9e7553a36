package mainjob

import (
	"testing"
	"time"

	"callboard/bridge/recording"
)

const neverStalls = "--never position.stall"

// stepsOf writes the steps from first to last of one robot.
func (p *partedRecording) stepsOf(robot, first, last int) {
	for tenths := first; tenths <= last; tenths++ {
		p.step(robot, tenths, 0)
	}
}

func (p *partedRecording) noAnswer(world, robot string) {
	p.must(p.writer.Write(&recording.Record{Kind: recording.Lost, Cause: recording.NoAnswer, World: world, Robot: robot}))
}

func TestEvidenceOfWorldThatDies(t *testing.T) {
	for _, name := range []string{"dies.log", "dies.mcap"} {
		p := newPartedRecording(t, name, "one/a", "other/b")
		p.steps(1, 50, 0)
		p.steps(1, 20, 0)
		p.stepsOf(0, 21, 600)
		expectQuery(t, p.end(), neverStalls, `^1 pass .*trial 1\)\nerror .* for b, .*trial 2\)`)

		p = newPartedRecording(t, name, "one/a", "other/b")
		p.steps(1, 50, 0)
		p.reconnect(0)
		p.stepsOf(0, 1, 600)
		files := p.end()
		expectQuery(t, files, neverStalls, `^1 error .* for b, .*trial 1\)\npass .*trial 2\)`)
		expectQuery(t, files, neverStalls+" --from 1s", `^1 error .* for b, .*trial 1\)\npass .*trial 2\)`)
		expectQuery(t, files, neverStalls+" --from @10", `^1 error .*trial 1\)\npass .*trial 2\)`)

		p = newPartedRecording(t, name, "one/a", "other/b")
		p.steps(1, 50, 0)
		p.stepsOf(0, 1, 100)
		for step := 1; step <= 50; step++ {
			p.step(0, 100+step, 0)
			p.step(1, step, 0)
		}
		expectQuery(t, p.end(), neverStalls, `^0 pass .*trial 1\)\npass .*trial 2\)`)
	}
}

func TestEvidenceOfNoAnswerInEachTrial(t *testing.T) {
	p := newPartedRecording(t, "absent.log", "one/a")
	p.noAnswer("other", "b")
	p.steps(1, 50, 0)
	p.rotate()
	p.steps(1, 200, 0)
	files := p.end()
	expectQuery(t, files, neverStalls, `^1 error .*b never answered.*trial 1\)\nerror .*b never answered.*trial 2\)`)
	expectQuery(t, files, neverStalls+" --from @10", `^1 error .*b never answered.*trial 2\)`)
}

func TestEvidenceOfSelectedRobotThatNeverAnswered(t *testing.T) {
	monday := newPartedRecording(t, "monday.log", "one/a", "other/b")
	monday.steps(1000, 1050, 0)
	tuesday := newPartedRecording(t, "tuesday.log", "one/a")
	tuesday.noAnswer("other", "b")
	tuesday.steps(2000, 2050, 0)
	expectQuery(t, append(monday.end(), tuesday.end()...), neverStalls+" --robot b", `^1 pass .*trial 1\)\nerror .*b never answered.*trial 2\)`)
}

func TestEvidenceOfDeadWorldBeforeEndOfRange(t *testing.T) {
	for _, name := range []string{"dies.log", "dies.mcap"} {
		p := newPartedRecording(t, name, "one/a", "other/b")
		p.steps(1, 50, 0)
		p.stepsOf(1, 1, 20)
		p.stepsOf(0, 51, 600)
		files := p.end()
		for _, bounds := range []string{" --to @30", " --to +30", " --from +1 --to +30", " --to @9999"} {
			expectQuery(t, files, neverStalls+bounds, `(?m)^error .* for b, .*trial 2\)`)
		}
		expectQuery(t, files, neverStalls+" --to @2", `(?m)^pass .*100 %.*trial 2\)`)
	}
}

// The clock of the living world is in the range for less time than that of the dead one, or not at all.
func TestEvidenceOfDeadWorldBesideOtherClock(t *testing.T) {
	for _, hasArrivals := range []bool{false, true} {
		for _, start := range []int{280, 10000} {
			record := func(steps int) []string {
				p := newPartedRecording(t, "dies.mcap", "one/a", "other/b")
				for step := 1; step <= 600; step++ {
					if hasArrivals {
						p.now = time.Unix(1e9, 0).Add(time.Duration(step) * 100 * time.Millisecond)
					}
					p.step(0, start+step, 0)
					if step <= steps {
						p.step(1, step, 0)
					}
				}
				return p.end()
			}
			const rule = neverStalls + " --robot b"
			dead := record(50)
			expectQuery(t, dead, rule+" --to @30", `^1 error .* 1[67]\S* % for b`)
			expectQuery(t, dead, rule+" --to @5", `^0 pass .*100 %`)
			expectQuery(t, record(600), rule+" --to @30", `^0 pass .*100 %`)
		}
	}
}
