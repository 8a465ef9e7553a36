// Package natstest runs real servers of NATS for tests and benchmarks: one, or a
// cluster, whose processes can be killed, frozen and started again.
package natstest

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/deadline"

	"github.com/nats-io/nats.go/jetstream"
)

// Program builds nats-server, of the version that go.mod names, unless it is built, and
// returns its path. Only where the go command is. CALLBOARD_TEST_NATS_SERVER names
// another binary, to test with another version.
func Program(ctx context.Context) (string, error) {
	if program := os.Getenv("CALLBOARD_TEST_NATS_SERVER"); program != "" {
		return program, nil
	}
	out, err := exec.CommandContext(ctx, "go", "tool", "-n", "nats-server").Output()
	if err != nil {
		var failed *exec.ExitError
		if errors.As(err, &failed) {
			err = fmt.Errorf("%w: %s", err, failed.Stderr)
		}
		return "", fmt.Errorf("building nats-server: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}

// T is what For needs of a test.
type T interface {
	Context() context.Context
	TempDir() string
	Cleanup(func())
	Fatal(...any)
}

// For starts servers that end with a test. Under -short, it skips the test.
func For(t T, servers int, arguments ...string) Servers {
	skipIfShort(t)
	program, err := Program(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	all, err := Start(t.Context(), program, t.TempDir(), servers, arguments...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = all.Close() })
	return all
}

// skipIfShort does without the package testing, because callboard bench links this package.
func skipIfShort(t T) {
	short := flag.Lookup("test.short")
	skipper, canSkip := t.(interface{ Skip(...any) })
	if canSkip && short != nil && short.Value.String() == "true" {
		skipper.Skip("-short")
	}
}

// Servers are those of a cluster, or one.
type Servers []*Server

// Server is a process of nats-server with JetStream.
type Server struct {
	Dir string // where it keeps what it has

	program   string
	address   string // host:port of clients
	arguments []string
	process   *exec.Cmd
}

// Start starts so many servers of a program (Program) that keep what they have below
// dir. It waits until they answer, those of a cluster with a leader.
func Start(ctx context.Context, program, dir string, servers int, arguments ...string) (Servers, error) {
	all := make(Servers, servers)
	var routes []string
	for i := range all {
		ports, err := free(2)
		if err != nil {
			return nil, err
		}
		all[i] = &Server{Dir: filepath.Join(dir, "n"+strconv.Itoa(i)), program: program, address: ports[0]}
		routes = append(routes, "nats://"+ports[1])
	}
	for i, s := range all {
		s.arguments = append([]string{"--jetstream", "--store_dir", s.Dir}, arguments...)
		if servers > 1 { // all know all routes before the first one starts: so they know how many they are
			s.arguments = append(s.arguments, "--server_name", "n"+strconv.Itoa(i), "--cluster_name", "test", "--cluster", routes[i], "--routes", strings.Join(routes, ","))
		}
		if err := s.Start(); err != nil {
			return nil, errors.Join(err, all.Close())
		}
	}
	if err := all.await(ctx); err != nil {
		return nil, errors.Join(err, all.Close())
	}
	return all, nil
}

// free returns addresses where nothing listens, on one host. On Linux all of 127/8 is
// this machine: on an address of its own nobody else takes a port that is free while its
// server is dead, not even as the source of a connection.
func free(n int) ([]string, error) {
	host := "127.0.0.1"
	if runtime.GOOS == "linux" {
		host = fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(250), rand.IntN(256), 1+rand.IntN(250))
	}
	var all []string
	for range n {
		l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err != nil {
			return nil, err
		}
		defer l.Close()
		all = append(all, l.Addr().String())
	}
	return all, nil
}

// ask asks again until the answer is no error, for two minutes at most.
func (all Servers) ask(ctx context.Context, question func(context.Context, jetstream.JetStream) error) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	conn, err := natsconn.Connect(ctx, config.NATS{Servers: all.URLs()}, natsconn.Options{})
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	for {
		asking, cancel := context.WithTimeout(ctx, natsconn.AskWait)
		err := question(asking, js)
		cancel()
		if err == nil || !deadline.Pause(ctx, 20*time.Millisecond) {
			return err
		}
	}
}

// await waits until the servers of a cluster can keep a stream together.
func (all Servers) await(ctx context.Context) error {
	if len(all) == 1 {
		return nil
	}
	return all.ask(ctx, func(ctx context.Context, js jetstream.JetStream) error {
		if _, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "probe", Replicas: len(all)}); err != nil {
			return fmt.Errorf("JetStream does not answer: %w", err)
		}
		return js.DeleteStream(ctx, "probe")
	})
}

// Leader waits until all servers of a cluster are up to date with a stream, and returns
// the one that leads it.
func (all Servers) Leader(ctx context.Context, stream string) (leader *Server, err error) {
	err = all.ask(ctx, func(ctx context.Context, js jetstream.JetStream) error {
		found, err := js.Stream(ctx, stream)
		if err != nil {
			return fmt.Errorf("stream %s: %w", stream, err)
		}
		c := found.CachedInfo().Cluster
		i, err := strconv.Atoi(strings.TrimPrefix(c.Leader, "n"))
		if err != nil || slices.ContainsFunc(c.Replicas, func(p *jetstream.PeerInfo) bool { return !p.Current }) {
			return fmt.Errorf("stream %s has no leader, or a server is behind", stream)
		}
		leader = all[i]
		return nil
	})
	return leader, err
}

// TOML returns the keys by which [store] or [pool] uses all of them.
func (all Servers) TOML() string {
	return fmt.Sprintf("nats = [\"%s\"]\nreplicas = %d\n", strings.Join(all.URLs(), `", "`), len(all))
}

// Pids are those of their processes.
func (all Servers) Pids() (pids []int) {
	for _, s := range all {
		pids = append(pids, s.process.Process.Pid)
	}
	return pids
}

// URLs are where clients connect.
func (all Servers) URLs() (urls []string) {
	for _, s := range all {
		urls = append(urls, s.URL())
	}
	return urls
}

// URL are all of them in one.
func (all Servers) URL() string { return strings.Join(all.URLs(), ",") }

// Close kills those that run.
func (all Servers) Close() error {
	for _, s := range all {
		s.Kill()
	}
	return nil
}

// URL is where clients connect.
func (s *Server) URL() string { return "nats://" + s.address }

// Start starts it where it was before, and waits until it takes connections.
func (s *Server) Start() error {
	host, port, _ := net.SplitHostPort(s.address)
	s.process = exec.Command(s.program, append([]string{"--addr", host, "--port", port}, s.arguments...)...)
	log, err := s.process.StderrPipe()
	if err != nil {
		return err
	}
	if err := s.process.Start(); err != nil {
		return err
	}
	var said []string
	for lines := bufio.NewScanner(log); lines.Scan(); {
		said = append(said, lines.Text())
		if strings.Contains(lines.Text(), "Server is ready") {
			go func() {
				for lines.Scan() { // so that it never waits to say something
				}
			}()
			return nil
		}
	}
	return fmt.Errorf("nats-server ended: %s", strings.Join(said, "\n"))
}

// Kill ends it as a machine that is gone does.
func (s *Server) Kill() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
	}
	s.process = nil
}
