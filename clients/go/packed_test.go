package callboard

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/gorilla/websocket"
)

type packedCase struct {
	Name  string
	Frame hexBytes
	JSON  string
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.DecodeString(string(text))
	return err
}

func packedCases(t testing.TB) (cases struct{ Valid, Bad []packedCase }) {
	text, err := os.ReadFile("../conformance/testdata/packed.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	return cases
}

// deliver sends one frame to a client with default options, and returns the event that follows.
func deliver[T Event](t *testing.T, subprotocol string, kind int, frame []byte) T {
	broker := newFakeBroker(t)
	broker.subprotocol = subprotocol
	client := start(t, broker, Config{})
	if err := client.attachedTo(broker, "s").socket.WriteMessage(kind, frame); err != nil {
		t.Fatal(err)
	}
	return next[T](client)
}

// observe returns all that a program can see of a notification.
func observe(n *Notification) map[string]any {
	scan, isScan := n.Laser()
	seen := map[string]any{"Raw": string(n.Raw), "Notify": n.Notify, "Laser": scan, "is a scan": isScan}
	for _, m := range n.Subscriptions {
		seen["Values of "+m.ID] = n.Values(m.ID)
	}
	return seen
}

// scanFrame returns a scan of 361 beams, of which a fifth hit nothing.
func scanFrame() []byte {
	ranges := make([]float64, 361)
	intensities := make([]float64, len(ranges))
	for i := range ranges {
		ranges[i] = float64(float32(min(8, 1+float64(i)/41.3)))
		if ranges[i] < 8 {
			intensities[i] = 1
		}
	}
	ranges[7] = math.Inf(1)
	frame := []byte(`{"op":"notify","source":"s1","seq":1,"robot":"r0","interface":"laser","index":0,"time":1.5,"subscriptions":[{"id":"near"}],` +
		`"reading":{"ranges":[],"intensities":[],"count":361,"min":1,"max":8,"bearing":-1.5707963705062866,"angle_min":-1.5707963705062866,` +
		`"angle_max":1.5707963705062866,"resolution":0.008726646192371845,"max_range":8,"front":3.9055690765380859,"left":6.8111381530761719,` +
		`"right":1,"direction":-1.5707963705062866,"invalid":0,"time":1.5,"index":0}}` + "\x00")
	frame, _ = protocol.AppendPackedList(frame, "ranges", ranges)
	frame, _ = protocol.AppendPackedList(frame, "intensities", intensities)
	return frame
}

func TestPackedFramesLookLikeJSON(t *testing.T) {
	scan, err := unpack(scanFrame())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range append(packedCases(t).Valid, packedCase{Name: "a whole scan", Frame: scan.frame, JSON: string(scan.text)}) {
		t.Run(c.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				want := deliver[*Notification](t, protocol.Subprotocol, websocket.TextMessage, []byte(c.JSON))
				got := deliver[*Notification](t, protocol.SubprotocolPacked, websocket.BinaryMessage, c.Frame)
				if diff := cmp.Diff(observe(want), observe(got), cmpopts.EquateNaNs()); diff != "" {
					t.Error(diff)
				}
			})
		})
	}
}

func TestBadPackedFrameEndsConnection(t *testing.T) {
	for _, c := range packedCases(t).Bad {
		t.Run(c.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				lost := deliver[*Detached](t, protocol.SubprotocolPacked, websocket.BinaryMessage, c.Frame)
				if !strings.Contains(lost.Err.Error(), "broker ws://broker/ws: malformed packed frame: ") {
					t.Error(lost.Err)
				}
			})
		})
	}
}

func TestPackedFrameNeedsItsSubprotocol(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deliver[*Detached](t, protocol.Subprotocol, websocket.BinaryMessage, scanFrame())
	})
}

func TestPackedScanBelongsToProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := deliver[*Notification](t, protocol.SubprotocolPacked, websocket.BinaryMessage, scanFrame())
		first, _ := n.Laser()
		clear(first.Ranges)
		if second, _ := n.Laser(); second.Ranges[0] != 1 {
			t.Errorf("two results share their ranges: %v", second.Ranges[0])
		}
		n.Reading = []byte(`{"ranges":[3],"angle_min":0}`)
		if replaced, _ := n.Laser(); len(replaced.Ranges) != 1 {
			t.Errorf("a replaced reading has %d ranges", len(replaced.Ranges))
		}
	})
}

// No frame makes the library or its accessors panic.
func FuzzPacked(f *testing.F) {
	for _, c := range packedCases(f).Valid {
		f.Add([]byte(c.Frame))
	}
	f.Add([]byte(`{"source":"s","seq":1,"subscriptions":[{"id":"a","values":{"r":[]},"Values":null}]}` + "\x00\x01\x00\x01rB\x01\x00\x07\x00"))
	f.Add([]byte(`{"source":"s","seq":1,"subscriptions":[{"id":"a","values":{"r":[]}}],"Subscriptions":[]}` + "\x00\x01\x00\x01rB\x01\x00\x07\x00"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		message, err := unpack(frame)
		if err != nil {
			return
		}
		if n, err := decodeNotification(message); err == nil {
			observe(n)
		}
	})
}

// BenchmarkScan measures a scan from its frame to the notification, and to its ranges.
func BenchmarkScan(b *testing.B) {
	frame := scanFrame()
	scan, _ := unpack(frame)
	for _, form := range []string{"json", "packed"} {
		for _, use := range []string{"unread", "laser"} {
			b.Run(form+"/"+use, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					var message incoming
					if form == "packed" {
						message, _ = unpack(bytes.Clone(frame))
					} else {
						message.text = bytes.Clone(scan.text)
					}
					n, err := decodeNotification(message)
					if err != nil {
						b.Fatal(err)
					}
					if use == "laser" {
						n.Laser()
					}
				}
			})
		}
	}
}

// manySelections returns a frame in which subscription i has selected a scan that starts with i.
func manySelections(count int) []byte {
	n := protocol.Notify{Source: "s1", Seq: 1, Robot: "r0", Interface: "laser"}
	var packer protocol.Packer
	ranges := make([]float64, 361)
	for i := range count {
		ranges[0] = float64(i)
		text, _ := packer.AppendList([]byte(`{"r":`), "r", ranges)
		n.Subscriptions = append(n.Subscriptions, protocol.Matched{ID: strconv.Itoa(i), Values: packer.Seal(append(text, '}'))})
	}
	return protocol.AppendNotifyPacked(nil, &n)
}

func readSelections(t testing.TB, frame []byte) {
	message, err := unpack(frame)
	if err != nil {
		t.Fatal(err)
	}
	n, err := decodeNotification(message)
	if err != nil {
		t.Fatal(err)
	}
	for i, m := range n.Subscriptions {
		ranges, _ := n.Values(m.ID)["r"].([]any)
		if len(ranges) != 361 || ranges[0] != float64(i) {
			t.Fatalf("subscription %s has %v", m.ID, ranges)
		}
	}
}

func TestManyPackedSelections(t *testing.T) {
	for _, count := range []int{2, 50} {
		readSelections(t, manySelections(count))
	}
}

func BenchmarkManySelections(b *testing.B) {
	frame := manySelections(300)
	for b.Loop() {
		readSelections(b, frame)
	}
}
