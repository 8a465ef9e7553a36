//go:build linux

package conformance

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
)

// BenchmarkCppNotifications compares the notifications per CPU second of a C++ and a Go process.
// Each looks only at the robot's name, or also decodes the reading.
func BenchmarkCppNotifications(b *testing.B) {
	cppProgram := filepath.Join(buildCpp(b, cppBySubdirectory(b), "-O2 -DNDEBUG", "testdata/count.cpp"), "count")
	goProgram := filepath.Join(b.TempDir(), "count")
	runTool(b, "go", "build", "-o", goProgram, "../cpp/testdata/count")
	const count = 30_000
	for _, beams := range []int{1, 361} {
		server := httptest.NewServer(scanFeed(count, beams))
		b.Cleanup(server.Close)
		for _, use := range []string{"envelope", "reading"} {
			b.Run(fmt.Sprintf("beams=%d/%s", beams, use), func(b *testing.B) {
				var cppSeconds, goSeconds float64
				for b.Loop() {
					cppSeconds += cpuSeconds(b, server.URL, cppProgram, strconv.Itoa(count), use)
					goSeconds += cpuSeconds(b, server.URL, goProgram, strconv.Itoa(count), use)
				}
				b.ReportMetric(float64(b.N*count)/cppSeconds, "cpp/CPU-s")
				b.ReportMetric(float64(b.N*count)/goSeconds, "go/CPU-s")
				b.ReportMetric(goSeconds/cppSeconds, "cpp/go")
			})
		}
	}
}

func cpuSeconds(b *testing.B, url, program string, args ...string) float64 {
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+url)
	if output, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", program, err, output)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// scanFeed plays a broker that sends scans as fast as its window allows.
func scanFeed(count, beams int) http.HandlerFunc {
	const window = 256
	const welcome = `{"op":"welcome","protocol":2,"broker":"b1","session":"one","attachment":1,"heartbeat":60,"window":%d}`
	const notify = `{"op":"notify","source":"b1.1765","seq":%d,"robot":"r0","interface":"laser","index":0,"time":%[1]d.5,` +
		`"subscriptions":[{"id":"near"}],"reading":{"angle_min":-1.57,"min":0.5,"max":7.9,"front":1.25,"count":%d,"ranges":[%s]}}`
	ranges := make([]string, beams)
	for i := range ranges {
		ranges[i] = fmt.Sprint(0.5 + float32(i)/49)
	}
	scan := strings.Join(ranges, ",")
	return func(w http.ResponseWriter, r *http.Request) {
		upgrader := websocket.Upgrader{Subprotocols: []string{"callboard.v1"}}
		socket, err := upgrader.Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer socket.Close()
		var message struct {
			Op  string
			Num int
		}
		// A failed write also fails the next read.
		for seq := 1; socket.ReadJSON(&message) == nil; {
			if message.Op == "hello" {
				socket.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, welcome, window))
			}
			for ; seq <= min(count, message.Num+window); seq++ {
				socket.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, notify, seq, beams, scan))
			}
		}
	}
}

// BenchmarkCppRepeatedSubscriptions measures a resumed program that repeats its subscribe calls.
func BenchmarkCppRepeatedSubscriptions(b *testing.B) {
	program := filepath.Join(buildCpp(b, cppBySubdirectory(b), "-O2 -DNDEBUG", "testdata/repeat.cpp"), "repeat")
	server := httptest.NewServer(http.HandlerFunc(confirmResume))
	b.Cleanup(server.Close)
	for _, naming := range []string{"named", "unnamed"} {
		for _, count := range []int{300, 3000} {
			b.Run(fmt.Sprintf("%s/%d", naming, count), func(b *testing.B) {
				var seconds float64
				for b.Loop() {
					seconds += cpuSeconds(b, server.URL, program, strconv.Itoa(count), naming)
				}
				b.ReportMetric(1e6*seconds/float64(b.N*count), "CPU-µs/subscription")
			})
		}
	}
}

// confirmResume plays a broker that confirms the subscriptions in a hello.
func confirmResume(w http.ResponseWriter, r *http.Request) {
	upgrader := websocket.Upgrader{Subprotocols: []string{"callboard.v1"}}
	socket, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer socket.Close()
	var message struct {
		Op            string
		Subscriptions []struct{ ID string }
	}
	// A failed write also fails the next read.
	for socket.ReadJSON(&message) == nil {
		if message.Op != "hello" {
			continue
		}
		socket.WriteJSON(object{"op": "welcome", "protocol": 2, "broker": "b1", "session": "one", "attachment": 2, "heartbeat": 60})
		for _, subscription := range message.Subscriptions {
			socket.WriteJSON(object{"op": "subscribed", "id": subscription.ID})
		}
	}
}
