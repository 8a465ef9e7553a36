package matrixtest

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/robots/why"
	"callboard/internal/testing/rig"
)

// guessSituations have an undeclared, latched lift, which moves for so long that it seems to be a
// stream. Its rest then looks like a death, whatever interrupts, until it is declared.
func guessSituations() []situation {
	s := setup{recipe: "guessed-lift", input: lift, isROS: true}
	var moves []event
	for i := range 46 {
		moves = append(moves, trigger(float64(i)*period-1, i%2 == 0))
	}
	declared := append(slices.Clone(moves), event{4.5, declareEvents})
	return []situation{s.alone("rests", stands, moves...), s.alone("declared", cruise, declared...)}
}

// declareEvents adds the line that why prints for an input that reports only changes.
func declareEvents(w *world) {
	guesses := w.why(w.robots[0]).Guesses
	if len(guesses) != 1 {
		w.Errorf("why has the guesses %+v, want one", guesses)
		return
	}
	w.reload(guesses[0].Table, guesses[0].Table+"\n"+guesses[0].Events)
}

func TestWhyNamesGuessesAboutOtherRobots(t *testing.T) {
	for _, top := range []topology{one, linked} {
		rig.Simulate(t, func(t *testing.T) {
			s := setup{recipe: "guessed-door", input: program, publishes: switchOf("door", "open", true)}
			s.publishes.isChangesOnly = true
			w := newWorld(t, top, s.alone("", stands))
			w.sleepUntil(earlyAt)
			want := why.Guess{
				Rule:    "guessed-door",
				Message: `rule "guessed-door" rests on the guess that device "custom:0" of door reports only changes`,
				Table:   "[robot.door]",
				Events:  `device."custom:0".events = true`,
				Stream:  `device."custom:0".events = false`,
			}
			if top == one {
				want.Published = "published = true"
			}
			if got := w.why(w.robots[0]); !slices.Equal(got.Guesses, []why.Guess{want}) {
				t.Errorf("%s: got %+v, want %+v", top, got, want)
			}
			w.reload("[beacon]", strings.Join([]string{want.Table, want.Published, want.Events, "[beacon]"}, "\n"))
			sleep(recoveryTime)
			if got := w.why(w.robots[0]); len(got.Guesses) > 0 || w.robots[0].truth().speed != cruise {
				t.Errorf("%s, declared at a reload: %+v", top, got)
			}
		})
	}
}

func TestScannerThatHasAlwaysBeenBehind(t *testing.T) {
	for _, isROS := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			s := setup{recipe: "obstacle", input: scanner, scanners: 1, isROS: isROS}.alone("", cruise)
			w := &world{Rig: rig.Of(t), situation: s}
			r := newRobot(w, "r0", s.routes[0])
			w.robots = []*robot{r}
			fail(0, scanner, late).do(w)
			if isROS {
				serveROS(r, 0.013)
			} else {
				servePlayer(r, 0.013)
			}
			w.deploy(one)
			w.awaitRobots()
			w.began.Store(new(time.Now()))
			if !isROS {
				startController(r)
			}
			expect := func(step string, speed float64, warns bool) {
				sleep(recoveryTime)
				listed := listRobots(w)
				if r.truth().speed != speed || strings.Contains(listed, "is stale, because it is 2.4 s behind") != warns {
					t.Errorf("ROS %v, %s: %s\n%s", isROS, step, w.why(r).Summary, listed)
				}
			}
			expect("undeclared", stands, true)
			w.reload("[robot.r0]", "[robot.r0]\ndevice.laser.clock = 'own'")
			expect("its own clock", cruise, false)
			w.reload("'own'", "'server'")
			expect("the server's clock", stands, false)
			fail(0, scanner, "").do(w)
			expect("recovered", cruise, false)
		})
	}
}

func listRobots(w *world) string {
	response, err := w.HTTP().Get(w.brokers[0].URL + "/api/robots")
	w.Must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	w.Must(err)
	return string(body)
}
