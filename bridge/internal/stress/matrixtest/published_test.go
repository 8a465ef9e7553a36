package matrixtest

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	callboard "callboard/clients/go"
)

// slowConn takes a while for each write once its publisher is late, as a throttled link does.
type slowConn struct {
	net.Conn
	publisher *publisher
}

func (c slowConn) Write(b []byte) (int, error) {
	if !c.publisher.isLate() {
		return c.Conn.Write(b)
	}
	order := time.Duration(c.publisher.lateWrites.Add(1)) // writes of one instant must not overtake each other
	data := slices.Clone(b)
	c.publisher.delayed.Go(func() {
		time.Sleep(3*time.Second + order)
		_, _ = c.Conn.Write(data) // the reader notices a closed connection
	})
	return len(b), nil
}

// publishOnce is callboard publish with one reading.
func publishOnce(at float64, reading callboard.Reading) event {
	return event{at, func(w *world) {
		c := w.connect(nil)
		defer c.Close()
		w.Must(c.Publish(w.Context(), reading))
	}}
}

func forget(at float64, robot string) event {
	return event{at, func(w *world) {
		_, err := w.connect(nil).Command(w.Context(), callboard.Command{Robot: robot, Name: "forget"})
		w.Must(err)
	}}
}

// besides starts a second program.
func besides(p *publication) event {
	return event{-1.4, func(w *world) { startPublisher(w, p) }}
}

// variant returns the setup of a recipe whose text is replaced.
func variant(recipe string, p *publication, text string) setup {
	p.recipeText = text
	return setup{recipe: recipe, input: program, timeout: 1, publishes: p}
}

func changesOnly(p *publication) *publication {
	p.isChangesOnly = true
	return p
}

func publishedSituations() []situation {
	const forRobots = "robots = ['r*']\n"
	exit := fail(earlyAt, program, dead)
	person := &publication{robot: "person", kind: "position", idle: map[string]any{"x": 0, "y": 9}}
	tracker := variant("slow-near-robots", person, stopRule("near", "nearest.distance < 1")+forRobots)

	anyPressed := stopRule("any", `fleet_count(custom.pressed, "button*") > 0`) + forRobots
	counted := variant("stop-all", switchOf("button", "pressed", false), anyPressed)
	press := callboard.Reading{Robot: "button2", Fields: map[string]any{"pressed": true}}

	second := switchOf("", "pressed", false)
	second.index = 1
	twoButtons := variant("emergency", second, "")
	first := besides(switchOf("", "pressed", false))
	oneButton := variant("emergency", switchOf("", "pressed", false), "")
	stray := callboard.Reading{Robot: "r0", Index: 1, Fields: map[string]any{"heat": 41}}
	ownEvents := stopRule("own", "custom.pressed") + "[robot.r0]\ndevice.custom.events = true\n"
	quietButton := variant("emergency", changesOnly(switchOf("", "pressed", false)), ownEvents)

	closed := stopRule("door", `!other("door", custom.open)`) + forRobots
	steadyDoor := variant("door", switchOf("door", "open", true), closed)
	quietDoor := variant("door", changesOnly(switchOf("door", "open", true)), closed)
	quietDoor.timeout = 3 // s: an event counts until missing heartbeats show that its broker has failed
	timedDoor := variant("door", changesOnly(switchOf("door", "open", true)), closed+"timeout = { custom = 5 }\n")

	all := []situation{
		tracker.alone("published-clear", cruise),
		tracker.alone("published-exited", stands, exit),
		tracker.alone("published-forgotten", cruise, exit, forget(earlyAt+2, "person")),
		counted.alone("published-exited", stands, trigger(earlyAt-1, true), exit),
		counted.alone("published-once", stands, publishOnce(earlyAt, press)),
		twoButtons.alone("published-exited", stands, first, exit),
		twoButtons.alone("published-forgotten", cruise, first, exit, forget(earlyAt+2, "r0")),
		oneButton.alone("published-stray", cruise, publishOnce(earlyAt, stray)),
		quietButton.alone("published-quiet", cruise),
		quietButton.alone("published-frozen", stands, fail(earlyAt, program, frozen)),
		steadyDoor.alone("published-hung", stands, fail(earlyAt, program, hung)),
		quietDoor.alone("published-quiet", cruise),
		quietDoor.alone("published-closing", stands, trigger(soonAt, true)),
		quietDoor.alone("published-frozen", stands, fail(earlyAt, program, frozen)),
		timedDoor.alone("published-expired", stands),
	}
	for _, button := range [][2]string{{"emergency", ""}, {"stop-all", "button"}} {
		s := variant(button[0], switchOf(button[1], "pressed", false), "")
		throttle := fail(1, program, late)
		all = append(all,
			s.alone("published-throttled", stands, throttle),
			s.alone("published-late-press", stands, throttle, trigger(2, true), trigger(2.5, false), fail(20, program, "")))
	}
	return all
}

func TestWhyNamesForgetForADeadButton(t *testing.T) {
	s, _ := findSituation("emergency/published-exited")
	cell{topology: one, situation: s}.simulate(t, func(w *world, _ *outcome) {
		w.sleepUntil(breakAt)
		r := w.robots[0]
		hasRemedy := w.applyRemedy(r)
		sleep(1)
		if !hasRemedy || r.truth().speed != cruise {
			w.Errorf("the remedy did not free the robot: %+v", w.why(r))
		}
	})
}

// The usual outage ends before the brokers have given each other up.
func TestLongCutsOfPublishedInputs(t *testing.T) {
	for name, steps := range map[string][]string{"door/published-quiet": {"cut-link"}, "emergency/published-throttled": {"cut-link", "crash", "restart"}} {
		c := cell{topology: linked}
		c.situation, _ = findSituation(name)
		for _, wanted := range steps {
			i := slices.IndexFunc(interruptions, func(in interruption) bool { return in.name == wanted })
			c.steps = append(c.steps, step{interruptions[i], 1, 5})
		}
		t.Run(c.String(), c.check)
	}
}

// No broker has pinged the second program when its first readings arrive.
func TestNewPublisherOnASlowLinkLiftsNoLimit(t *testing.T) {
	s, _ := findSituation("emergency/published-exited")
	for _, top := range []topology{one, linked} {
		cell{topology: top, situation: s}.simulate(t, func(w *world, _ *outcome) {
			w.sleepUntil(breakAt)
			r := w.robots[0]
			button := switchOf("", "pressed", false)
			button.index = 1
			button.firstFault = late
			successor := startPublisher(w, button)
			sleep(10)
			track := r.trackSoFar()
			if moved := track.travelAt(w.now()) - track.travelAt(breakAt); moved > 0 {
				w.Errorf("%s: the robot drove %.2f m on late readings", top, moved)
			}
			successor.fail("")
			sleep(recoveryTime)
			if r.truth().speed != cruise {
				w.Errorf("%s: the robot stands after the link has recovered: %+v", top, w.why(r))
			}
		})
	}
}

// The last active side has no record of the publisher, because the rename preceded its readings.
func TestThrottledPublisherAfterARenameAndTwoTakeovers(t *testing.T) {
	c := cell{topology: witness}
	c.situation, _ = findSituation("emergency/published-throttled")
	pauses := map[string]float64{"rename": 0, "switch": 0.136, "crash": 0.769}
	for _, name := range []string{"rename", "switch", "crash"} {
		i := slices.IndexFunc(interruptions, func(in interruption) bool { return in.name == name })
		c.steps = append(c.steps, step{interruptions[i], pauses[name], 3.5})
	}
	c.check(t)
}

// A limit that reads age never takes a late event back, so a false delay would stop the robot for good.
func TestSlowStartDoesNotMakeALaterEventLate(t *testing.T) {
	closed := stopRule("door", `other("door", !custom.open || age(custom) > 1000)`) + "robots = ['r*']\n"
	door := variant("door", changesOnly(switchOf("door", "open", true)), closed)
	s := door.alone("published-replaced", stands, fail(earlyAt, program, dead))
	for name, tt := range map[string]struct{ slowTime, idleTime float64 }{
		"only hello is delayed, as in a move": {slowTime: 1.5},
		"the first pong is delayed too":       {slowTime: 3, idleTime: 2},
	} {
		cell{topology: one, situation: s}.simulate(t, func(w *world, _ *outcome) {
			w.sleepUntil(breakAt)
			host := w.NewHost()
			c := w.connect(func(ctx context.Context, _, address string) (net.Conn, error) {
				conn, err := host.Dial(ctx, address)
				return &slowStartConn{Conn: conn, world: w, slowUntil: breakAt + tt.slowTime}, err
			})
			sleep(tt.idleTime)
			w.Must(c.Publish(w.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
			sleep(recoveryTime)
			if r := w.robots[0]; r.truth().speed != cruise {
				w.Errorf("%s: the robot stands: %s", name, w.why(r).Summary)
			}
		})
	}
}

// slowStartConn delays each write after the handshake by 1.5 s, until a time.
type slowStartConn struct {
	net.Conn
	world     *world
	slowUntil float64
	writes    time.Duration // keeps the writes of one instant in order
}

func (c *slowStartConn) Write(b []byte) (int, error) {
	c.writes++
	if c.writes == 1 || c.world.now() > c.slowUntil-0.1 {
		return c.Conn.Write(b)
	}
	data := slices.Clone(b)
	time.AfterFunc(1500*time.Millisecond+c.writes, func() { _, _ = c.Conn.Write(data) })
	return len(b), nil
}
