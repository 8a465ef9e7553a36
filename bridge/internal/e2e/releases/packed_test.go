//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/gorilla/websocket"
)

var scanSubscriptions = []any{
	wireObject{"id": "all", "condition": "laser.min >= 0"},
	wireObject{"id": "part", "condition": "laser.min >= 0", "select": wireObject{"r": "laser.ranges", "half": "laser.ranges[:180]"}},
	wireObject{"id": "state", "condition": "laser.min >= 0", "trigger": "change", "select": wireObject{"r": "laser.ranges"}},
}

// scanTest is a robot with a laser of 361 beams, and a client that subscribes to its scans.
type scanTest struct {
	*deployment
	laser  *brokertest.Lasers
	player string // the [[player]] table
	ranges []float32
}

func newScanTest(t *testing.T, kind string) *scanTest {
	s := &scanTest{deployment: newDeployment(t, "", kind), laser: &brokertest.Lasers{}}
	s.player = rig.Of(t).Player(s.laser).Table("r0")
	for i := range 361 {
		s.ranges = append(s.ranges, min(8, 0.3+float32(i)/40))
	}
	return s
}

// subscribe offers subprotocols to the current broker, and waits for the subscriptions.
func (s *scanTest) subscribe(hello wireObject, subprotocols ...string) *wireClient {
	dialer := rig.Of(s.t).WebSocket(subprotocols[0])
	dialer.Subprotocols = subprotocols
	conn, _, err := dialer.DialContext(s.ctx, "ws://"+s.address+"/ws", nil)
	s.must(err)
	s.t.Cleanup(func() { conn.Close() })
	c := &wireClient{Conn: conn, d: s.deployment, away: map[any]bool{}}
	hello["subscriptions"] = scanSubscriptions
	c.send("hello", hello)
	c.welcome = c.next("welcome")
	if hello["session"] == nil {
		for range scanSubscriptions {
			c.next("subscribed")
		}
	}
	return c
}

// nextNotification returns the next notification in JSON, and how many of its lists were packed.
func (s *scanTest) nextNotification(c *wireClient) (text []byte, packedLists int) {
	for {
		s.must(c.SetReadDeadline(time.Now().Add(brokertest.Patience)))
		kind, data, err := c.ReadMessage()
		s.must(err)
		if kind == websocket.BinaryMessage {
			frame, err := protocol.DecodePacked(data)
			s.must(err)
			return frame.AppendJSON(nil), len(frame.Lists)
		}
		var m struct{ Op string }
		s.must(json.Unmarshal(data, &m))
		if m.Op == protocol.OpNotify {
			return data, 0
		}
	}
}

// wantScan checks the next notification, which is packed if the client has negotiated that.
func (s *scanTest) wantScan(c *wireClient) (source string) {
	s.t.Helper()
	var m struct {
		Source        string
		Reading       struct{ Ranges []float32 }
		Subscriptions []struct{ Values struct{ R, Half []float32 } }
	}
	text, packedLists := s.nextNotification(c)
	s.must(json.Unmarshal(text, &m))
	if len(m.Subscriptions) < 2 {
		s.t.Fatalf("got %+v; expected matches of all and part", m)
	}
	if isPacked := c.Subprotocol() == protocol.SubprotocolPacked; isPacked != (packedLists == len(m.Subscriptions)+1) {
		s.t.Fatalf("a client of %s got %d packed lists", c.Subprotocol(), packedLists)
	}
	part := m.Subscriptions[1].Values
	last := m.Subscriptions[len(m.Subscriptions)-1].Values // the state's, if it has changed
	got := [][]float32{m.Reading.Ranges, part.R, part.Half, last.R}
	if diff := cmp.Diff([][]float32{s.ranges, s.ranges, s.ranges[:180], s.ranges}, got); diff != "" {
		s.t.Fatal(diff)
	}
	return m.Source
}

// storeScan leaves a scan in the inbox of an absent client, and returns the hello that resumes its session.
func (s *scanTest) storeScan() wireObject {
	absent := s.subscribe(wireObject{"client": "c"}, protocol.Subprotocol)
	absent.Close()
	plain := s.subscribe(wireObject{}, protocol.Subprotocol)
	packed := s.subscribe(wireObject{}, protocol.SubprotocolPacked, protocol.Subprotocol)
	s.laser.Scan(1, s.ranges...)
	s.wantScan(plain)
	source := s.wantScan(packed)
	return wireObject{"client": "c", "session": absent.welcome["session"], "attachment": absent.welcome["attachment"].(float64) + 1, "num": wireObject{source: 0}}
}

// passScan stores a scan at one broker, and reads it from another.
func passScan(t *testing.T, kind string) {
	s := newScanTest(t, kind)
	r := rig.Of(t)
	outer := [2]string{r.FreeAddress(), r.FreeAddress()}
	inner := [2]string{r.FreeAddress(), r.FreeAddress()}
	var brokers [2]*rig.Broker
	for i := range outer {
		id := "b1"
		tables := s.player + s.store + "lease = 2\n"
		switch kind {
		case "pair":
			const standby = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n"
			tables = s.player + fmt.Sprintf(standby, s.sides[i], inner[i], inner[1-i], outer[1-i])
		case "link":
			const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = \"b%d\"\naddress = %q\n"
			id = fmt.Sprint("b", i+1)
			tables = fmt.Sprintf(network, inner[i], 2-i, inner[1-i]) + []string{s.player, ""}[i]
		}
		brokers[i] = r.Serve(s.configure(id, outer[i], tables))
		if kind != "pair" || i == 1 { // side A of a pair waits for side B
			s.awaitRobot(outer[0])
		}
	}
	if kind == "pair" {
		s.awaitSync(outer[0])
		s.awaitSync(outer[1])
	}
	hello := s.storeScan()
	if kind != "link" {
		brokers[0].Kill()
	}
	s.awaitRobot(outer[1])
	s.wantScan(s.subscribe(hello, protocol.SubprotocolPacked, protocol.Subprotocol))
}

func TestScanPassesToAnotherBroker(t *testing.T) {
	for _, kind := range []string{"link", "pair", "stream"} {
		t.Run(kind, func(t *testing.T) { passScan(t, kind) })
	}
}
