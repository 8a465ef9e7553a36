//go:build linux

package releases

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"

	"github.com/google/go-cmp/cmp"
)

// storedDoubtRules make the broker remember poses and latched messages. The rule "placed" is
// active at x = 12, where each Player robot is parked.
const storedDoubtRules = `
[robot.lapsed]
pose_source = "localize"
[[rule]]
name = "placed"
robots = ["zeroed", "localized", "lapsed", "unlocalized"]
when = "abs(pose.x - 12) < 0.01"
limit = { speed = 0 }
[[rule]]
name = "guard"
robots = ["zeroed"]
when = "laser.min < 0.5"
limit = { speed = 0 }
[[rule]]
name = "raised"
robots = ["cart"]
when = 'topic("/lift").data > 1'
limit = { speed = 0 }
timeout = { "/lift" = 1 }
`

const storedOrigin = "[robot.zeroed]\norigin = [10, 20, 0]\n"

// storedDoubts are the strings that every fixture must have in the parts of its records, by "ROBOT PART".
var storedDoubts = map[string][]string{
	"zeroed pose":      {`"doubt":"zeroed"`, `"cut_off":true`, `"has_start":true`, `"start":[10,20,0]`},
	"localized pose":   {`"fix":{"set":true,"correction":[10,0,0]`, `"anchor":[2,0,0]`},
	"lapsed pose":      {`"lapsed":true`},
	"unlocalized pose": {`"doubt":"unlocalized"`, `"least_change":`},
	"cart messages":    {`"checksum":`, `"arrived_at":`},
}

// doubtAddresses are those of the robots' servers.
type doubtAddresses struct {
	Zeroed, Localized, Lapsed, Unlocalized, Cart string
}

func (a doubtAddresses) tables() string {
	text := playerTable("zeroed", a.Zeroed)
	text += playerTable("localized", a.Localized)
	text += playerTable("lapsed", a.Lapsed)
	text += playerTable("unlocalized", a.Unlocalized)
	text += fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"cart\"\nworld = \"yard\"\n", a.Cart)
	return text + storedDoubtRules
}

// TestReleasedDoubts starts brokers on records of doubtful poses and inputs. No robot answers, so
// a broker that reads the records whole saves the same ones when it stops.
func TestReleasedDoubts(t *testing.T) {
	eachArchive(t, "doubts", 3, func(t *testing.T, d *deployment) {
		free := rig.Of(t).FreeAddress
		absent := doubtAddresses{Zeroed: free(), Localized: free(), Lapsed: free(), Unlocalized: free(), Cart: "ws://" + free()}
		d.loadDoubts(absent)
		want := withoutDelays(partsOf(d.storedValues("A")))
		if missing := missingDoubts(want); len(missing) > 0 {
			t.Fatalf("the release's records lack %v", missing)
		}
		d.dropCache()
		var brokers []*rig.Broker
		d.start(absent.tables()+storedOrigin, func(file string) { brokers = append(brokers, rig.Of(t).Serve(file)) })
		d.awaitCommit() // a broker that stops right after its start may save nothing
		for _, broker := range brokers {
			broker.Stop()
		}
		for _, side := range d.sides {
			if diff := cmp.Diff(want, withoutDelays(partsOf(d.storedValues(side)))); diff != "" {
				t.Errorf("records in %s (-release +now):\n%s", side, diff)
			}
		}
	})
}

// TestReleasedDoubtsApply checks what the records mean once the robots are back. The robot "zeroed"
// now has another origin, and the settings that end its doubts.
func TestReleasedDoubtsApply(t *testing.T) {
	const settings = `
[robot.zeroed]
origin = [30, 20, 0]
zeroed_odometry = "continue"
device.laser.clock = "own"
`
	eachArchive(t, "doubts", 3, func(t *testing.T, d *deployment) {
		var current doubtAddresses
		current.Zeroed, _ = d.startChanging(robotState{laserLag: 3 * time.Hour})
		current.Localized, _ = d.startChanging(robotState{odometry: 2})
		current.Lapsed, _ = d.startChanging(robotState{odometry: 2})
		current.Unlocalized, _ = d.startChanging(robotState{estimate: 10})
		current.Cart = d.startLatchingROS()
		d.loadDoubts(current)
		d.dropCache()
		d.start(current.tables()+settings, func(file string) { rig.Of(t).Serve(file) })
		d.awaitRule("zeroed", "placed", "active")
		d.awaitRule("zeroed", "guard", "clear")
		d.awaitRule("localized", "placed", "active")
		d.awaitRule("lapsed", "placed", "blind: its pose is not known")
		d.awaitRule("unlocalized", "placed", "blind: its pose is not known (odometry was zeroed")
		d.awaitRule("cart", "raised", `blind: topic("/lift") is silent`)
		if m := fmt.Sprint(d.hello(wireObject{}).forget("cart")); !strings.Contains(m, "ok:true") || !strings.Contains(m, "/lift") {
			t.Errorf("got %s; expected that forget drops the stored age of the latched message", m)
		}
	})
}

// TestWriteReleasedDoubts generates the data that the TestReleasedDoubts tests read.
func TestWriteReleasedDoubts(t *testing.T) {
	writeArchives(t, "doubts", []string{"killed", "pair", "stream"}, func(d *deployment) {
		var addresses doubtAddresses
		var zeroed, lapsed, unlocalized *changingRobot
		addresses.Zeroed, zeroed = d.startChanging(robotState{odometry: 2})
		addresses.Localized, _ = d.startChanging(robotState{odometry: 2, estimate: 12})
		addresses.Lapsed, lapsed = d.startChanging(robotState{odometry: 2, estimate: 12})
		addresses.Unlocalized, unlocalized = d.startChanging(robotState{odometry: 2, estimate: 12})
		addresses.Cart = d.startLatchingROS()
		stop := d.startRelease(addresses.tables() + storedOrigin)
		if d.kind == "pair" {
			d.awaitSync(d.address)
		}
		for _, robot := range []string{"zeroed", "localized", "lapsed", "unlocalized"} {
			d.awaitRule(robot, "placed", "active")
		}
		zeroed.state.Store(&robotState{})
		lapsed.state.Store(&robotState{odometry: 2})
		unlocalized.state.Store(&robotState{estimate: 10})
		d.awaitRule("zeroed", "placed", "blind")
		zeroed.stop()
		for _, side := range d.sides {
			d.awaitValues(side, func(stored api.Spaces) []string { return missingDoubts(partsOf(stored)) })
		}
		d.awaitCommit()
		stop(os.Kill)
		d.writeJSON(filepath.Join(d.dir, "addresses.json"), addresses)
	})
}

// loadDoubts loads the store with the current addresses of the robots.
func (d *deployment) loadDoubts(current doubtAddresses) {
	var stored doubtAddresses
	d.readJSON("addresses.json", &stored)
	d.loadReplaced(strings.NewReplacer(stored.Zeroed, current.Zeroed, stored.Localized, current.Localized,
		stored.Lapsed, current.Lapsed, stored.Unlocalized, current.Unlocalized, stored.Cart, current.Cart))
}

// missingDoubts returns the storedDoubts that the parts lack.
func missingDoubts(parts map[string]string) (missing []string) {
	for name, fields := range storedDoubts {
		for _, field := range missingKinds([]string{parts[name]}, fields) {
			missing = append(missing, name+" "+field)
		}
	}
	return missing
}

// robotState is what a changingRobot reports.
type robotState struct {
	odometry float64       // x in m
	estimate float64       // x in m from the localizer; 0: it has no hypothesis
	laserLag time.Duration // of the scanner's own clock
}

// changingRobot is a parkedRobot with a scanner and a localizer, whose readings a test changes.
type changingRobot struct {
	parkedRobot
	state atomic.Pointer[robotState]
	stop  func() // ends its server
}

func (r *changingRobot) Devices() []server.DeviceInfo {
	return append(r.parkedRobot.Devices(), server.DeviceInfo{Interf: player.InterfaceLocalize, Driver: "amcl"})
}

func (r *changingRobot) Run(ctx context.Context) error {
	scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{5, 5, 5}}
	for ticks := time.Tick(parkedReadingPeriod); ctx.Err() == nil; <-ticks {
		state := r.state.Load()
		now := float64(time.Now().UnixMicro()) / 1e6
		position := &iface.Position2DData{Pos: iface.Pose2D{Px: state.odometry}}
		estimate := new(iface.LocalizeData)
		if state.estimate != 0 {
			estimate.Hypoths = []iface.LocalizeHypoth{{Mean: iface.Pose2D{Px: state.estimate}, Alpha: 1}}
		}
		r.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, now, position)
		r.publisher.Publish(player.Addr{Interf: player.InterfaceLocalize}, iface.DataLocalizeHypoths, now, estimate)
		r.publisher.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, now-state.laserLag.Seconds(), scan)
	}
	return nil
}

// startChanging starts the Player server of a changingRobot.
func (d *deployment) startChanging(state robotState) (address string, robot *changingRobot) {
	robot = &changingRobot{parkedRobot: parkedRobot{lasers: 1}}
	robot.state.Store(&state)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.must(err)
	running, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{robot}})
	d.must(err)
	robot.stop = d.inBackground(func(ctx context.Context) { _ = running.Run(ctx) })
	return listener.Addr().String(), robot
}

// startLatchingROS starts the bridge of a ROS robot that has latched a height of 0 on /lift.
func (d *deployment) startLatchingROS() (url string) {
	ros := roslivetest.New(d.t, roslivetest.Config{})
	ros.Advertise("/odom", "nav_msgs/Odometry")
	ros.Advertise("/lift", "std_msgs/UInt8", "uint8 data")
	ros.Latch("/lift", []byte{0})
	d.inBackground(func(ctx context.Context) {
		for ticks := time.Tick(parkedReadingPeriod); ctx.Err() == nil; <-ticks {
			ros.Publish("/odom", ros.Odometry(time.Now().UnixNano(), "odom", "base_link", roslivetest.Pose{}, 0, 0))
		}
	})
	return ros.URL
}
