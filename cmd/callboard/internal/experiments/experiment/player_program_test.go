//go:build unix

package experiment

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

// The test binary is also a Player program, whose behaviour this variable names.
const behaviourVariable = "CALLBOARD_TEST_PLAYER_PROGRAM"

func init() {
	if name := os.Getenv(behaviourVariable); name != "" {
		behaviours[name]()
		os.Exit(0)
	}
}

func playerProgram(behaviour string) string {
	self, err := os.Executable()
	must(err)
	return fmt.Sprintf("%s=%s '%s'", behaviourVariable, behaviour, self)
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

var (
	server0   = player.Addr{Interf: player.InterfacePlayer}
	position0 = player.Addr{Interf: player.InterfacePosition2D}
	laser0    = player.Addr{Interf: player.InterfaceLaser}
)

// libplayerc speaks as that library does: one write for each message, Nagle's algorithm,
// PULL mode, and a request that waits for its reply.
type libplayerc struct {
	net.Conn
	in        *bufio.Reader
	requested bool
	time      float64
	ahead     float32
}

func connect(port string, devices ...player.Addr) *libplayerc {
	conn, err := net.Dial("tcp", "127.0.0.1:"+port)
	must(err)
	must(conn.(*net.TCPConn).SetNoDelay(false))
	c := &libplayerc{Conn: conn, in: bufio.NewReaderSize(conn, 64<<10)}
	_, err = c.in.Discard(player.BannerSize)
	must(err)
	c.request(server0, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Pull})
	for _, d := range devices {
		c.request(server0, player.PlayerDev, &iface.DeviceReq{Addr: d, Access: player.AccessOpen})
	}
	return c
}

func ownPort() string       { return os.Getenv("CALLBOARD_PLAYER_PORT") }
func allPorts() []string    { return strings.Fields(os.Getenv("CALLBOARD_PLAYER_PORTS")) }
func ownRobot() *libplayerc { return connect(ownPort(), position0, laser0) }

func (c *libplayerc) send(a player.Addr, t player.Type, subtype uint8, payload any) {
	body, raw := payload.([]byte)
	if !raw {
		var err error
		body, err = iface.Append(nil, payload)
		must(err)
	}
	_, err := c.Write(append(player.Header{Addr: a, Type: t, Subtype: subtype, Size: uint32(len(body))}.Append(nil), body...))
	must(err)
}

func (c *libplayerc) next() player.Type {
	head := make([]byte, player.HeaderSize)
	_, err := io.ReadFull(c.in, head)
	must(err)
	h, err := player.ParseHeader(head)
	must(err)
	body := make([]byte, h.Size)
	_, err = io.ReadFull(c.in, body)
	must(err)
	if h.Type == player.Data {
		if c.time = h.Timestamp; h.Interf == player.InterfaceLaser {
			var scan iface.LaserData
			must(iface.Decode(body, &scan))
			c.ahead = scan.Ranges[len(scan.Ranges)/2]
		}
	}
	return h.Type
}

func (c *libplayerc) request(a player.Addr, subtype uint8, payload any) {
	must(c.SetReadDeadline(time.Now().Add(5 * time.Second)))
	defer c.SetReadDeadline(time.Time{})
	c.send(a, player.Request, subtype, payload)
	for t := c.next(); t != player.Ack && t != player.Nack; {
		t = c.next()
	}
}

// peek reports whether data has arrived.
func (c *libplayerc) peek() bool {
	if !c.requested {
		c.request(server0, player.PlayerData, nil)
		c.requested = true
	}
	return c.in.Buffered() > 0
}

func (c *libplayerc) read() {
	for c.peek(); c.next() != player.Synch; {
	}
	c.requested = false
}

func (c *libplayerc) velocity(forward, turn float64) {
	c.send(position0, player.Command, iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: forward, Pa: turn}, State: 1})
}

// steer sends two commands after a random pause. The second depends on the step and its scan,
// so the digest changes if it is applied in another step.
func (c *libplayerc) steer() {
	time.Sleep(rand.N(300 * time.Microsecond))
	c.velocity(0, 0)
	c.velocity(min(float64(c.ahead)/10, 0.4), math.Sin(3*c.time))
}

func (c *libplayerc) drive() {
	for {
		c.read()
		c.steer()
	}
}

func (c *libplayerc) idle() {
	for {
		c.read()
	}
}

func (c *libplayerc) forwardFor(steps int) {
	for range steps {
		c.velocity(0.5, 0)
		c.read()
	}
}

func hang() { time.Sleep(time.Hour) }

var behaviours = map[string]func(){
	"drive": func() { ownRobot().drive() },
	"late":  func() { time.Sleep(rand.N(200 * time.Millisecond)); ownRobot().drive() },
	"slow": func() {
		if os.Getenv("CALLBOARD_ROBOT") == "b" {
			time.Sleep(5500 * time.Millisecond) // longer than the other copy waits for a reply
		}
		ownRobot().drive()
	},
	"approach": func() {
		c := ownRobot()
		for {
			c.read()
			c.velocity(min(float64(c.ahead)-1, 0.5), 0)
		}
	},
	"peek": func() {
		for c := ownRobot(); ; c.steer() {
			if c.peek() {
				c.read()
			}
		}
	},
	"ask": func() {
		for c := ownRobot(); ; c.request(position0, iface.ReqPosition2DGetGeom, nil) {
			c.read()
			c.steer()
		}
	},
	"in-turn": func() {
		a, b := connect(allPorts()[0], position0, laser0), connect(allPorts()[1], position0, laser0)
		for {
			a.read()
			b.read()
			a.steer()
			b.steer()
		}
	},
	"threads": func() {
		go connect(allPorts()[1], position0, laser0).drive()
		ownRobot().drive()
	},
	"second": func() { time.Sleep(50 * time.Millisecond); connect(allPorts()[1], position0, laser0).drive() },

	"forward": func() { c := ownRobot(); c.velocity(0.5, 0); c.idle() },
	"insist":  func() { ownRobot().forwardFor(1000) },
	"leave":   func() { ownRobot().forwardFor(10) },
	"crash":   func() { ownRobot().forwardFor(10); fmt.Fprint(os.Stderr, "oops"); os.Exit(3) },
	"hang": func() {
		c := ownRobot()
		defer c.Close() // or a garbage collection would close the connection
		c.forwardFor(10)
		hang()
	},
	"hang-up": func() { c := ownRobot(); c.forwardFor(10); c.Close(); hang() },
	"close": func() {
		c := ownRobot()
		c.forwardFor(10)
		c.request(server0, player.PlayerDev, &iface.DeviceReq{Addr: position0, Access: player.AccessClose})
		c.idle()
	},
	"watch":    func() { ownRobot().idle() },
	"unopened": func() { connect(ownPort()).idle() },
	"sleep": func() {
		c := ownRobot()
		c.velocity(0.5, 0)
		time.Sleep(1500 * time.Millisecond)
		c.velocity(0, 0)
		c.idle()
	},
	"trace":        tracingController,
	"wait":         waitingController,
	"publish":      publishingController,
	"trace-player": tracingProgram,
	"doze":         dozingProgram,
	"doze-native":  dozingController,
	"push": func() {
		c := ownRobot()
		c.request(server0, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Push})
		for c.velocity(0.5, 0); ; {
			c.next()
		}
	},
	"join": func() { c := ownRobot(); c.forwardFor(10); defer connect(allPorts()[1]).Close(); c.idle() },
	"garbage": func() {
		c := ownRobot()
		c.forwardFor(10)
		c.send(position0, player.Command, iface.CmdPosition2DVel, make([]byte, 4))
		c.idle()
	},
	"nan":     func() { c := ownRobot(); c.forwardFor(10); c.velocity(math.NaN(), 0); c.idle() },
	"missing": func() { connect(ownPort(), position0, player.Addr{Interf: player.InterfaceLaser, Index: 7}).idle() },
	"teleport": func() {
		c := ownRobot()
		c.request(player.Addr{Interf: player.InterfaceSimulation}, iface.ReqSimulationSetPose2D, &iface.SimulationPose2DReq{Name: iface.CString("a")})
		c.idle()
	},
	"goal": func() {
		avoider := player.Addr{Interf: player.InterfacePosition2D, Index: 1}
		c := connect(ownPort(), avoider)
		c.send(avoider, player.Command, iface.CmdPosition2DPos, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: 6}, State: 1})
		for c.time < 2 {
			c.read()
		}
	},
	"plan": func() {
		planner := player.Addr{Interf: player.InterfacePlanner}
		for range 2 { // the first goal ends with its connection
			c := connect(ownPort(), position0, planner)
			c.send(planner, player.Command, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 6}})
			for range 20 {
				c.read()
			}
			c.Close()
		}
	},
}
