// Package sdktest runs the WebSocket server of Foxglove's SDK for tests. foxglove_bridge 3 is built
// on that server. It queues 1,024 messages for each client and drops the oldest; pongs bypass the queue.
package sdktest

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os/exec"
	"sync"
	"testing"

	"callboard/internal/testing/systemtest"
)

//go:embed testdata/server.py
var script string

// Config describes a Server.
type Config struct {
	// Topics are the types of the topics by their names, such as "sensor_msgs/msg/LaserScan" for "/scan".
	Topics map[string]string
	// Published takes each message of a client. Default: they are discarded.
	Published func(topic string, data []byte)
}

// Server is a running server that uses CDR. Its methods are safe for concurrent use.
type Server struct {
	Address string // host:port

	t        testing.TB
	mu       sync.Mutex
	requests *json.Encoder // nil: the process has failed
}

// line is a request to the script, or a report from it.
type line struct {
	Port  int    `json:"port,omitempty"`
	Op    string `json:"op,omitempty"`
	Topic string `json:"topic,omitempty"`
	Data  []byte `json:"data,omitempty"`
}

// New starts a Server, which ends with the test. It installs the SDK if necessary.
func New(t testing.TB, config Config) *Server {
	t.Helper()
	process := exec.CommandContext(t.Context(), systemtest.Python(t), "-c", script)
	for topic, messageType := range config.Topics {
		process.Args = append(process.Args, topic+"="+messageType)
	}
	process.Stderr = t.Output()
	stdin, err := process.StdinPipe()
	must(t, err)
	stdout, err := process.StdoutPipe()
	must(t, err)
	must(t, process.Start())

	s := &Server{t: t, requests: json.NewEncoder(stdin)}
	var reading sync.WaitGroup
	t.Cleanup(func() {
		reading.Wait()
		_ = process.Wait() // the test's context has killed it
	})
	reports := json.NewDecoder(stdout)
	var greeting line
	if err := reports.Decode(&greeting); err != nil {
		t.Fatalf("the SDK's server has not started: %v", err)
	}
	s.Address = fmt.Sprint("127.0.0.1:", greeting.Port)
	reading.Go(func() { s.readReports(reports, config.Published) })
	return s
}

func (s *Server) readReports(reports *json.Decoder, published func(topic string, data []byte)) {
	for {
		var report line
		if reports.Decode(&report) != nil {
			return // the process has ended, which the next request reports
		}
		if published != nil {
			published(report.Topic, report.Data)
		}
	}
}

// Publish sends a message to the topic's subscribers.
func (s *Server) Publish(topic string, data []byte) {
	s.request(line{Op: "publish", Topic: topic, Data: data})
}

// SetLatched sets the message that follows each new subscription of a topic. nil sets none.
func (s *Server) SetLatched(topic string, data []byte) {
	s.request(line{Op: "latch", Topic: topic, Data: data})
}

// SetPublisher sets whether the graph lists a publisher of a topic. Do not call it while a client connects.
func (s *Server) SetPublisher(topic string, isRunning bool) {
	if isRunning {
		s.request(line{Op: "start", Topic: topic})
	} else {
		s.request(line{Op: "exit", Topic: topic})
	}
}

func (s *Server) request(request line) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.requests == nil {
		return
	}
	if err := s.requests.Encode(request); err != nil && s.t.Context().Err() == nil {
		s.t.Errorf("the SDK's server has ended: %v", err)
		s.requests = nil
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
