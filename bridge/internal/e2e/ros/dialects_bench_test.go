package ros

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"net"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// BenchmarkDialects is what a program costs that gets the scans (181 beams) of ten
// robots, ten a second each, by callboard.v1, rosbridge and Foxglove. The broker is a
// process of its own. An operation is a scan of each robot, and its time says nothing.
// The scans come together, as those of one Stage world do, or spread over 0.1 s, so
// that each wakes the broker. p50 and p99 are from the stamp of a scan, when its robot
// sends it, to its arrival at the program's socket.
//
// CALLBOARD_ROSBRIDGE="PID URL" names a real rosbridge of ROS 1, which then takes its turn
// behind each case of that dialect. python3 needs rospy for it.
func BenchmarkDialects(b *testing.B) {
	for _, dialect := range []*dialectLoad{
		{name: "callboard.v1", path: "/ws", subprotocol: protocol.Subprotocol, asks: func(int) string {
			return `{"op":"hello"}` + "\n" + `{"op":"subscribe","id":"a","condition":"laser.count > 0"}`
		}, stamp: func(m []byte) (time.Duration, bool) {
			if !bytes.HasPrefix(m, []byte(`{"op":"notify"`)) {
				return 0, false
			}
			return benchtest.Time(m)
		}},
		{name: "callboard.v1.cbor", path: "/ws", subprotocol: protocol.SubprotocolCBOR, asks: func(int) string {
			return "\xa1\x62op\x65hello" + "\n" + "\xa3\x62op\x69subscribe\x62id\x61a\x69condition\x6flaser.count > 0"
		}, stamp: func(m []byte) (time.Duration, bool) {
			_, rest, ok := bytes.Cut(m, []byte("\x64time\xfb"))
			if !ok || len(rest) < 8 {
				return 0, false
			}
			return time.Duration(math.Float64frombits(binary.BigEndian.Uint64(rest)) * 1e9), true
		}},
		rosbridgeLoad("json", "none"), rosbridgeLoad("cbor", "cbor"), rosbridgeLoad("cbor-raw", "cbor-raw"),
	} {
		b.Run(dialect.name+"/together", func(b *testing.B) { dialect.run(b, true) })
		b.Run(dialect.name+"/spread", func(b *testing.B) { dialect.run(b, false) })
	}
}

// dialectLoad is a way to get scans.
type dialectLoad struct {
	name, path, subprotocol string
	asks                    func(robots int) string // messages, a line each
	stamp                   func(message []byte) (time.Duration, bool)
}

// rosbridgeLoad is rosbridge with a compression.
func rosbridgeLoad(name, compression string) *dialectLoad {
	return &dialectLoad{name: "rosbridge/" + name, path: "/rosbridge", asks: func(robots int) string {
		all := make([]string, robots)
		for i := range all {
			all[i] = fmt.Sprintf(`{"op":"subscribe","topic":"/r%d/base_scan","type":"sensor_msgs/LaserScan","compression":%q}`, i, compression)
		}
		return strings.Join(all, "\n")
	}, stamp: rosbridgeStamp}
}

// rosbridgeStamp reads the stamp of a scan: in JSON, in CBOR, or in ROS 1's bytes.
func rosbridgeStamp(m []byte) (time.Duration, bool) {
	if _, rest, ok := bytes.Cut(m, []byte(`"secs":`)); ok {
		var secs, nsecs int64
		n, err := fmt.Sscanf(strings.ReplaceAll(string(rest[:min(len(rest), 40)]), " ", ""), `%d,"nsecs":%d`, &secs, &nsecs)
		return time.Duration(secs*1e9 + nsecs), n == 2 && err == nil
	}
	if _, rest, ok := bytes.Cut(m, []byte("\x65bytes")); ok && len(rest) > 3+12 {
		raw := rest[3:] // behind the head of some hundred bytes
		return time.Duration(int64(binary.LittleEndian.Uint32(raw[4:]))*1e9 + int64(binary.LittleEndian.Uint32(raw[8:]))), true
	}
	_, rest, ok := bytes.Cut(m, []byte("\x64secs\x1a"))
	if !ok || len(rest) < 20 {
		return 0, false
	}
	secs, nsecs := int64(binary.BigEndian.Uint32(rest)), int64(0)
	if _, rest, ok = bytes.Cut(rest, []byte("\x65nsecs\x1a")); ok {
		nsecs = int64(binary.BigEndian.Uint32(rest))
	}
	return time.Duration(secs*1e9 + nsecs), true
}

func (d *dialectLoad) run(b *testing.B, together bool) {
	const robots, beams = scanners, 181
	fleet, err := benchtest.NewFleetOn(robots, beams, func(int) (net.Listener, error) { return net.Listen("tcp", "127.0.0.1:0") })
	if err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(b.Context())
	ended := make(chan error, 1)
	go func() { ended <- fleet.Run(ctx) }()
	broker := rig.Of(b).Serve(brokertest.FleetFile(b, fleet.Addresses()...))
	if err := benchtest.Up(ctx, broker.URL, robots); err != nil {
		b.Fatal(err)
	}
	ws, arrived := d.subscribe(b, "ws"+strings.TrimPrefix(broker.URL, "http")+d.path)
	pace := time.NewTicker(100 * time.Millisecond / robots)
	defer pace.Stop()
	publish := func(robot int) {
		fleet.Publish(robot, true, float64(time.Now().UnixMicro())/1e6)
	}
	for robot := range robots { // each is subscribed once its scan comes
		for come := false; !come; {
			publish(robot)
			select {
			case _, ok := <-arrived:
				if come = ok; !ok {
					b.Fatal("the connection ended")
				}
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
	for len(arrived) > 0 {
		<-arrived
	}
	for range fillHeap / robots {
		for robot := range robots {
			publish(robot)
		}
		for range robots {
			<-arrived
		}
	}
	if together {
		pace.Reset(100 * time.Millisecond)
	}
	own := measureScans(b, broker.Pid(), arrived, b.Loop, func() {
		for robot := range robots {
			if !together || robot == 0 {
				<-pace.C
			}
			publish(robot)
		}
	})
	own.report(b, "")
	ws.Close()
	broker.Kill()
	cancel()
	if err := <-ended; err != nil {
		b.Error(err)
	}
	if where := os.Getenv("CALLBOARD_ROSBRIDGE"); where != "" && d.path == "/rosbridge" {
		other := d.runReal(b, where)
		other.report(b, "real-")
		b.ReportMetric(own.processor.Seconds()/other.processor.Seconds(), "processor/real")
	}
}

// runReal has the real rosbridge carry as many scans as the broker has.
func (d *dialectLoad) runReal(b *testing.B, where string) scanCost {
	var pid int
	var url string
	if _, err := fmt.Sscan(where, &pid, &url); err != nil {
		b.Fatalf("CALLBOARD_ROSBRIDGE is %q; expected a process id and a URL", where)
	}
	publisher := exec.Command("python3", "testdata/scans.py", path.Base(b.Name()))
	if err := publisher.Start(); err != nil {
		b.Fatal(err)
	}
	defer func() { _, _ = publisher.Process.Signal(os.Interrupt), publisher.Wait() }()
	ws, arrived := d.subscribe(b, url)
	defer ws.Close()
	left := b.N
	return measureScans(b, pid, arrived, func() bool { left--; return left >= 0 }, func() {})
}

// subscribe asks a server for the scans.
func (d *dialectLoad) subscribe(b *testing.B, url string) (*websocket.Conn, <-chan arrival) {
	dialer := websocket.Dialer{NetDialContext: benchtest.DialStamped}
	if d.subprotocol != "" {
		dialer.Subprotocols = []string{d.subprotocol}
	}
	ws, _, err := dialer.Dial(url, nil)
	if err != nil {
		b.Fatal(err)
	}
	kind := websocket.TextMessage
	if d.subprotocol == protocol.SubprotocolCBOR {
		kind = websocket.BinaryMessage
	}
	for _, text := range strings.Split(d.asks(scanners), "\n") {
		if err := ws.WriteMessage(kind, []byte(text)); err != nil {
			b.Fatal(err)
		}
	}
	arrived := make(chan arrival, 1000)
	go d.read(ws, arrived)
	return ws, arrived
}

const (
	scanners = 10
	warmUp   = 30 // rounds that do not count
	// So many scans go ahead at full speed. A broker's heap gets its pages from the system
	// in its first minute only, and a run is shorter.
	fillHeap = 20_000
)

// scanCost is what all scans of a run have cost.
type scanCost struct {
	delays    []time.Duration // sorted
	size      int
	processor time.Duration
}

// measureScans takes rounds of scans from the server with a process id, while there are more.
func measureScans(b *testing.B, pid int, arrived <-chan arrival, more func() bool, publish func()) (c scanCost) {
	round := func() {
		publish()
		for range scanners {
			a, ok := <-arrived
			if !ok {
				b.Fatal("the connection ended")
			}
			c.delays, c.size = append(c.delays, a.delay), c.size+a.size
		}
	}
	for range warmUp {
		round()
	}
	before, err := benchtest.Processor(pid)
	if err != nil {
		b.Skip(err)
	}
	for c = (scanCost{}); more(); {
		round()
	}
	after, err := benchtest.Processor(pid)
	if err != nil {
		b.Fatal(err)
	}
	slices.Sort(c.delays)
	c.processor = after - before
	return c
}

func (c scanCost) report(b *testing.B, whose string) {
	n := len(c.delays)
	b.ReportMetric(float64(c.delays[n/2].Microseconds()), whose+"p50-µs")
	b.ReportMetric(float64(c.delays[n*99/100].Microseconds()), whose+"p99-µs")
	b.ReportMetric(float64(c.size)/float64(n), whose+"B/scan")
	b.ReportMetric(float64(c.processor.Microseconds())/float64(n), whose+"processor-µs/scan")
}

// arrival is a scan at the program: how long after it was sent, and its bytes.
type arrival struct {
	delay time.Duration
	size  int
}

// read reads scans until the connection ends.
func (d *dialectLoad) read(ws *websocket.Conn, to chan<- arrival) {
	defer close(to)
	for {
		ws.SetReadDeadline(time.Now().Add(30 * time.Second)) // a real rosbridge is silent about what it refuses
		_, m, err := ws.ReadMessage()
		if err != nil {
			return
		}
		at := benchtest.Arrived(ws.NetConn(), time.Now())
		if stamp, ok := d.stamp(m); ok {
			to <- arrival{time.Duration(at.UnixNano()) - stamp, len(m)}
		}
	}
}
