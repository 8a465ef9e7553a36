package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// cockpit is a client that sends commands without awaiting their replies.
type cockpit struct {
	*rig.Rig
	host   *rig.Host
	socket *websocket.Conn
	sentAt []time.Time // by the number of the command

	mu      sync.Mutex
	answers map[string]answer // by id
}

type answer struct {
	code string // "ok", or that of the error
	at   time.Time
}

func dialCockpit(r *rig.Rig, url string) *cockpit {
	c := &cockpit{Rig: r, host: r.NewHost(), answers: map[string]answer{}}
	var err error
	c.socket, _, err = c.host.WebSocket().Dial(url, nil)
	r.Must(err)
	r.Cleanup(func() { c.socket.Close() })
	go c.readAnswers()
	return c
}

func newCockpit(r *rig.Rig, at *rig.Broker) *cockpit {
	c := dialCockpit(r, at.WebSocketURL())
	c.write(`{"op":"hello","version":1,"client":"cockpit"}`)
	time.Sleep(time.Second)
	return c
}

func (c *cockpit) readAnswers() {
	for {
		_, text, err := c.socket.ReadMessage()
		if err != nil {
			return
		}
		var reply protocol.Reply
		if json.Unmarshal(text, &reply) != nil || reply.Op != protocol.OpReply {
			continue
		}
		got := answer{"ok", time.Now()}
		if reply.Error != nil {
			got.code = string(reply.Error.Code)
		}
		c.mu.Lock()
		c.answers[reply.ID] = got
		c.mu.Unlock()
	}
}

func (c *cockpit) write(text string) {
	c.Must(c.socket.WriteMessage(websocket.TextMessage, []byte(text)))
}

// send returns the number of the command. fields are further members of its JSON object.
func (c *cockpit) send(robot, name string, fields ...string) int {
	number := len(c.sentAt)
	c.sentAt = append(c.sentAt, time.Now())
	head := fmt.Sprintf(`"op":"command","id":"%d","robot":%q,"name":%q`, number, robot, name)
	c.write("{" + strings.Join(append(fields, head), ",") + "}")
	return number
}

// speedOf gives each command a higher speed than the earlier ones, in m/s.
func speedOf(number int) float64 { return float64(number+1) / 4096 }

func (c *cockpit) drive(robot string, fields ...string) int {
	return c.send(robot, "velocity", append(fields, fmt.Sprintf(`"args":[%v,0,0]`, speedOf(len(c.sentAt))))...)
}

func (c *cockpit) steer(count int, period time.Duration, robots ...string) {
	for range count {
		time.Sleep(period)
		for _, robot := range robots {
			c.drive(robot)
		}
	}
}

func (c *cockpit) answerTo(number int) answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answers[fmt.Sprint(number)]
}

func (c *cockpit) wantOK(number int, within time.Duration) {
	c.Helper()
	got := c.answerTo(number)
	if took := got.at.Sub(c.sentAt[number]); got.code != "ok" || took > within {
		c.Errorf("command %d: %q after %v, want ok within %v", number, got.code, took, within)
	}
}

// wantTrueAnswers expects ok for the first velocities if they have reached the robot, and unavailable otherwise.
func (c *cockpit) wantTrueAnswers(robot *rig.Robot, count int) {
	c.Helper()
	speeds := robot.Speeds()
	for number := range count {
		want := string(protocol.Unavailable)
		if slices.Contains(speeds, speedOf(number)) {
			want = "ok"
		}
		if got := c.answerTo(number).code; got != want {
			c.Fatalf("velocity %d: %q, want %q", number, got, want)
		}
	}
}

// wantStoppedInOrder expects rising speeds, and then a stop by a time.
func wantStoppedInOrder(t *testing.T, robot *rig.Robot, by time.Time) {
	t.Helper()
	speeds := robot.Speeds()
	stop := slices.Index(speeds, 0)
	if stop < 0 || !slices.IsSorted(speeds[:stop]) || slices.Max(speeds[stop:]) != 0 {
		t.Fatalf("the robot got the speeds %v", speeds)
	}
	if late := robot.Commands()[stop].At.Sub(by); late > 0 {
		t.Errorf("the robot stopped %v too late", late)
	}
}

const (
	oneWay    = 200 * time.Millisecond
	roundTrip = 2 * oneWay
	slack     = 20 * time.Millisecond // for the other hops
)

// farRobot returns r0, and a broker whose link to that of r0 has a path.
func farRobot(r *rig.Rig, path memnet.Path) (*rig.Robot, *rig.Broker) {
	robot := &rig.Robot{}
	brokers := r.Mesh("", r.Player(robot).Table("r0"))
	brokers[0].AwaitRobots(1)
	brokers[0].Cable.SetPath(brokers[1].Cable, path)
	return robot, brokers[0]
}

func TestJoystickAcrossDistantBrokers(t *testing.T) {
	for _, hertz := range []int{10, 25, 100} {
		t.Run(fmt.Sprint(hertz, "Hz"), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				robot, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
				c := newCockpit(rig.Of(t), near)
				count := 5 * hertz
				c.steer(count, time.Second/time.Duration(hertz), "r0")
				time.Sleep(2 * roundTrip)
				if robot.Speed() != speedOf(count-1) {
					t.Errorf("the robot has %v m/s, want the newest velocity, %v", robot.Speed(), speedOf(count-1))
				}
				commands := robot.Commands()
				for number := hertz; number < count; number++ { // the first command also waits for a sample of the clock
					at := slices.IndexFunc(commands, func(got rig.Command) bool { return got.Speed >= speedOf(number) })
					if at < 0 || commands[at].At.Sub(c.sentAt[number]) > 2*roundTrip {
						t.Fatalf("the robot had no velocity as new as number %d within two round trips", number)
					}
				}
				c.wantTrueAnswers(robot, count)
			})
		})
	}
}

func TestStopTakesOneRoundTrip(t *testing.T) {
	stops := map[string]func(*cockpit) int{
		"plain": func(c *cockpit) int { return c.send("r0", "stop") },
		"keyed": func(c *cockpit) int { return c.send("r0", "stop", `"key":"k"`) },
		"zero":  func(c *cockpit) int { return c.send("r0", "velocity", `"args":[0,0,0]`) },
	}
	for name, sendStop := range stops {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				robot, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
				c := newCockpit(rig.Of(t), near)
				c.steer(75, 40*time.Millisecond, "r0")
				stop := sendStop(c)
				time.Sleep(5 * time.Second)
				c.wantOK(stop, roundTrip+slack)
				wantStoppedInOrder(t, robot, c.sentAt[stop].Add(oneWay+slack))
				c.wantTrueAnswers(robot, stop)
			})
		})
	}
}

func TestStopAfterBurstOnSlowLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
		c := newCockpit(rig.Of(t), near)
		c.steer(20, 0, "r0")
		stop := c.send("r0", "stop")
		time.Sleep(5 * time.Second)
		// It waits 0.1 s at each broker: the first velocity still needs a sample of the clock.
		wantStoppedInOrder(t, robot, c.sentAt[stop].Add(oneWay+200*time.Millisecond+slack))
		c.wantTrueAnswers(robot, stop)
	})
}

func TestZeroTwistDoesNotWaitForVelocity(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
		c := dialCockpit(rig.Of(t), strings.TrimSuffix(near.WebSocketURL(), "ws")+"rosbridge")
		time.Sleep(3 * time.Second)
		const twist = `{"op":"publish","topic":"/r0/cmd_vel","msg":{"linear":{"x":%v}}}`
		for number := range 75 {
			time.Sleep(40 * time.Millisecond)
			c.write(fmt.Sprintf(twist, speedOf(number)))
		}
		c.write(fmt.Sprintf(twist, 0))
		by := time.Now().Add(oneWay + slack)
		time.Sleep(time.Second)
		if !robot.HasMoved() {
			t.Fatal("the robot never moved")
		}
		wantStoppedInOrder(t, robot, by)
	})
}

func TestStopAfterStall(t *testing.T) {
	for _, count := range []int{1, 70} {
		t.Run(fmt.Sprint(count, "robots"), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				var names []string
				var robots []*rig.Robot
				tables := ""
				for number := range count {
					names = append(names, fmt.Sprint("r", number))
					robots = append(robots, &rig.Robot{})
					tables += r.Player(robots[number]).Table(names[number])
				}
				broker := r.Broker("b", tables)
				broker.AwaitRobots(count)
				c := newCockpit(r, broker)
				c.steer(1, 0, names...)
				time.Sleep(100 * time.Millisecond)
				c.host.Cable.Stall()
				c.steer(max(180/count, 5), 10*time.Millisecond, names...)
				var stops []int
				for _, name := range names {
					stops = append(stops, c.send(name, "stop"))
				}
				c.host.Cable.Resume()
				resumedAt := time.Now()
				time.Sleep(time.Second)
				for number, stop := range stops {
					c.wantOK(stop, resumedAt.Add(slack).Sub(c.sentAt[stop]))
					wantStoppedInOrder(t, robots[number], resumedAt.Add(slack))
				}
			})
		})
	}
}

func TestBurstOnHealthyLinkIsAnsweredOK(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robot, near := farRobot(rig.Of(t), memnet.Path{})
		c := newCockpit(rig.Of(t), near)
		c.steer(60, 0, "r0")
		stop := c.send("r0", "stop")
		time.Sleep(time.Second)
		for number := range stop + 1 {
			c.wantOK(number, time.Second)
		}
		c.wantTrueAnswers(robot, stop)
		wantStoppedInOrder(t, robot, time.Now())
	})
}

// burstsByDelay are the sizes of bursts that take over 0.1 s, and less than their ttl.
var burstsByDelay = map[time.Duration]int{2 * time.Millisecond: 60, 10 * time.Millisecond: 60, 25 * time.Millisecond: 30}

// onHealthyLinks runs a test for each one-way delay of burstsByDelay.
func onHealthyLinks(t *testing.T, test func(t *testing.T, c *cockpit, robot *rig.Robot, delay time.Duration)) {
	for delay := range burstsByDelay {
		t.Run(delay.String(), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				robot, near := farRobot(rig.Of(t), memnet.Path{Delay: delay})
				test(t, newCockpit(rig.Of(t), near), robot, delay)
			})
		})
	}
}

func TestLongBurstOnHealthyLinkIsAnsweredOK(t *testing.T) {
	onHealthyLinks(t, func(t *testing.T, c *cockpit, robot *rig.Robot, delay time.Duration) {
		count := burstsByDelay[delay]
		c.steer(count, 0, "r0")
		time.Sleep(2 * time.Second)
		for number := range count {
			c.wantOK(number, 2*time.Second)
		}
		c.wantTrueAnswers(robot, count)
	})
}

func TestStopDoesNotWaitForLongBurst(t *testing.T) {
	onHealthyLinks(t, func(t *testing.T, c *cockpit, robot *rig.Robot, delay time.Duration) {
		c.steer(burstsByDelay[delay], 0, "r0")
		stop := c.send("r0", "stop")
		time.Sleep(2 * time.Second)
		c.wantOK(stop, 100*time.Millisecond+2*delay+slack)
		wantStoppedInOrder(t, robot, c.sentAt[stop].Add(100*time.Millisecond+delay+slack))
		c.wantTrueAnswers(robot, stop)
	})
}

func TestJoystickFasterThanHealthyLink(t *testing.T) {
	onHealthyLinks(t, func(t *testing.T, c *cockpit, robot *rig.Robot, delay time.Duration) {
		const count = 100
		c.steer(count, delay, "r0")
		time.Sleep(time.Second)
		commands := robot.Commands()
		for number := range count {
			at := slices.IndexFunc(commands, func(got rig.Command) bool { return got.Speed >= speedOf(number) })
			if at < 0 || commands[at].At.Sub(c.sentAt[number]) > 100*time.Millisecond+4*delay {
				t.Fatalf("the robot had no velocity as new as number %d within 0.1 s and two round trips", number)
			}
		}
		c.wantTrueAnswers(robot, count)
	})
}

// The commands of each case wait for a velocity that has been in flight for long.
func TestVelocitiesThatAreKept(t *testing.T) {
	cases := map[string]func(*cockpit) (kept int){
		"with a key": func(c *cockpit) int {
			kept := c.drive("r0", `"key":"k"`)
			c.send("r0", "stop")
			return kept
		},
		"of another device": func(c *cockpit) int {
			kept := c.drive("r0", `"index":0`)
			c.drive("r0", `"index":1`)
			c.send("r0", "stop", `"index":1`)
			return kept
		},
		"before another command": func(c *cockpit) int {
			kept := c.drive("r0")
			c.send("r0", "motor_power", `"args":["on"]`)
			c.drive("r0")
			return kept
		},
		"of 0, before one that is refused": func(c *cockpit) int {
			kept := c.send("r0", "velocity", `"args":[0,0,0]`)
			c.send("r0", "velocity", `"args":["fast"]`)
			return kept
		},
	}
	for name, send := range cases {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				_, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
				c := newCockpit(rig.Of(t), near)
				c.send("r0", "velocity", `"args":[0,0,0]`)
				time.Sleep(oneWay)
				kept := send(c)
				time.Sleep(5 * time.Second)
				c.wantOK(kept, 2*time.Second)
			})
		})
	}
}

func TestJoystickWorksAfterRepeatedStops(t *testing.T) {
	stop := func(c *cockpit) int { return c.send("r0", "stop") }
	zero := func(c *cockpit) int { return c.send("r0", "velocity", `"args":[0,0,0]`) }
	cases := map[string]func(*cockpit) (halt int){
		"stop":           stop,
		"zero":           zero,
		"with a ttl":     func(c *cockpit) int { return c.send("r0", "stop", `"ttl":2`) },
		"after zero":     func(c *cockpit) int { zero(c); return stop(c) },
		"after velocity": func(c *cockpit) int { c.drive("r0"); return stop(c) },
	}
	for name, sendHalt := range cases {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				robot, near := farRobot(rig.Of(t), memnet.Path{Delay: oneWay})
				c := newCockpit(rig.Of(t), near)
				var halts []int
				for range 600 {
					time.Sleep(100 * time.Millisecond)
					halts = append(halts, sendHalt(c))
				}
				velocity := c.drive("r0")
				c.write(`{"op":"list","id":"-1","what":"robots"}`)
				time.Sleep(4*roundTrip + slack)
				c.wantOK(velocity, 4*roundTrip+slack) // it may be the first to sample the clock
				if got := c.answerTo(-1).code; got != "ok" {
					t.Errorf("the list: %q, want ok", got)
				}
				if robot.Speed() != speedOf(velocity) {
					t.Errorf("the robot has %v m/s, want %v", robot.Speed(), speedOf(velocity))
				}
				for _, halt := range halts {
					c.wantOK(halt, 3*roundTrip+slack)
					c.wantHaltBeforeAnswer(robot, halt)
				}
			})
		})
	}
}

// wantHaltBeforeAnswer expects that the robot got a speed of 0 that left after the command was sent.
func (c *cockpit) wantHaltBeforeAnswer(robot *rig.Robot, number int) {
	c.Helper()
	earliest := c.sentAt[number].Add(oneWay)
	latest := c.answerTo(number).at
	isHalt := func(got rig.Command) bool { return got.Speed == 0 && !got.At.Before(earliest) && !got.At.After(latest) }
	if !slices.ContainsFunc(robot.Commands(), isHalt) {
		c.Fatalf("command %d was answered, but did not stop the robot", number)
	}
}

func TestBurstOfZeroVelocitiesIsAnsweredOK(t *testing.T) {
	onHealthyLinks(t, func(t *testing.T, c *cockpit, _ *rig.Robot, delay time.Duration) {
		for range burstsByDelay[delay] {
			c.send("r0", "velocity", `"args":[0,0,0]`)
		}
		time.Sleep(time.Second)
		for number := range burstsByDelay[delay] {
			c.wantOK(number, time.Second)
		}
	})
}
