//go:build linux

package conformance

import (
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
	"callboard/sim/simtest"
)

// TestCpp tests the C++ library. It is slow to compile, so each build also tests one way to get it with CMake.
func TestCpp(t *testing.T) {
	systemtest.Program(t, "g++")
	t.Parallel()
	t.Run("address", func(t *testing.T) {
		t.Parallel()
		build := buildCpp(t, cppBySubdirectory(t), "-fsanitize=address -D_GLIBCXX_ASSERTIONS", "testdata/driver.cpp", "testdata/fuzz.cpp", "testdata/packed.cpp")
		runTool(t, filepath.Join(build, "fuzz"))
		runTool(t, filepath.Join(build, "packed"), "testdata/packed.json")
		testCppDriver(t, cppLibrary(build))
	})
	t.Run("thread", func(t *testing.T) {
		t.Parallel()
		// ThreadSanitizer does not support Asio's memory fences, and GCC warns of them.
		const flags = "-fsanitize=thread -DBOOST_ASIO_DISABLE_FENCED_BLOCK"
		build := buildCpp(t, cppByFetchContent(t, "clients/cpp"), flags, "testdata/driver.cpp")
		testCppDriver(t, cppLibrary(build))
	})
	t.Run("installed", func(t *testing.T) {
		t.Parallel()
		build := buildCpp(t, cppByInstall(t), "", "examples/guard.cpp", "examples/wall.cpp", "examples/watch.cpp", "testdata/slow_name.cpp", "testdata/uncaught.cpp")
		testCppExample(t, build)
		testCppWall(t, build)
		testCppInterrupt(t, build)
		testCppSlowName(t, build)
		expectQuietEnd(t, []string{filepath.Join(build, "uncaught")}, "cave")
		testWall(t, []string{filepath.Join(build, "wall")})
	})
	t.Run("own-repository", func(t *testing.T) {
		configureCpp(t, cppByFetchContent(t, "."), "", "examples/guard.cpp")
	})
}

func testCppDriver(t *testing.T, l library) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	runScripts(t, l, slices.DeleteFunc(files, needsFeatureMissingInCpp))
	t.Run("tls", func(t *testing.T) { testCppTLS(t, l) })
	t.Run("kills", func(t *testing.T) { testCppKills(t, l) })
	t.Run("lease", func(t *testing.T) { testLease(t, l) })
	t.Run("moving", func(t *testing.T) { testWallWhileMoving(t, l) })
	t.Run("closing", func(t *testing.T) { testClosing(t, l) })
	t.Run("listening", func(t *testing.T) {
		random := rand.New(rand.NewPCG(1, 0))
		for range 4 {
			model := &listeningModel{script: newCppPlay(t, l), random: random}
			for range 2 {
				model.resume()
				model.listen([]string{"leave", "throw", "poll"})
				model.saveAndKill()
			}
		}
	})
}

func needsFeatureMissingInCpp(script string) bool {
	name := filepath.Base(script)
	return strings.HasPrefix(name, "tasks_") || name == "cbor.txt" || name == "choose.txt"
}

func newCppPlay(t *testing.T, l library) *play {
	b := newBroker(t, "a")
	b.up(t)
	return &play{t: t, library: l, brokers: map[string]*broker{"a": b}, kept: map[string]object{}}
}

func (p *play) playLines(format string, values ...any) {
	p.t.Helper()
	for line := range strings.Lines(fmt.Sprintf(format, values...)) {
		who, rest := firstWord(strings.TrimSpace(line))
		verb, rest := firstWord(rest)
		if err := p.play(step{who: who, verb: verb, rest: rest}); err != nil {
			p.t.Fatalf("%s: %v", line, err)
		}
	}
}

// testCppExample runs guard.cpp. Only a change to true stops a robot.
func testCppExample(t *testing.T, build string) {
	p := newCppPlay(t, library{})
	cmd := exec.Command(filepath.Join(build, "guard"))
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+p.brokers["a"].url())
	begin(t, cmd)
	p.playLines(`a accept
		a < hello
		a > welcome
		a < subscribe {"id": "s1", "condition": "laser.front < 0.8", "trigger": "change"}
		a > subscribed {"id": "s1"}
		a > notify {"seq": 1, "robot": "r0", "subscriptions": [{"id": "s1", "state": false}]}
		a > notify {"seq": 2, "robot": "r1", "subscriptions": [{"id": "s1", "state": true}]}
		a < command {"robot": "r1", "name": "stop"}
		a > reply
		a acks s1=2`)
}

func testCppTLS(t *testing.T, l library) {
	p := newCppPlay(t, l)
	server := httptest.NewTLSServer(p.brokers["a"].asked)
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "ca.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(authority, certificate, 0o600); err != nil {
		t.Fatal(err)
	}
	const rejected = `client {"brokers": [%q], "ca_file": %q}
		do 1 subscribe {"condition": "true"}
		result 1 error {"code": "bad_certificate"}
		end "bad_certificate"`
	p.playLines(rejected, server.URL, "")
	p.playLines(rejected, strings.Replace(server.URL, "127.0.0.1", "localhost", 1), authority)
	p.playLines(`client {"brokers": [%q], "ca_file": %q, "token": "secret"}
		a accept
		a token secret
		a < hello {"token": "secret"}
		a > welcome
		event attached
		do 0 move {"url": "ws://127.0.0.1:1/ws"}
		result 0 error {"code": "bad_message"}
		a > notify 1..500
		event notification 1..500
		do 1 stream {"robot": "oven", "reading": {"text": "$wide"}, "count": 3, "confirm": false}
		a < publish 1..3
		result 1`, server.URL, authority)
	// A normal exit runs the destructor and the leak check.
	p.driver.in.Close()
	p.playLines("a gone 1000 goodbye\n" + `end ""`)
	if err := p.driver.cmd.Wait(); err != nil {
		t.Error(err)
	}
}

// testCppKills is TestKills without tasks. The follower fails on any gap, duplicate or missing number.
func testCppKills(t *testing.T, l library) {
	p := newPair(t, 0.4, [2]string{}, simtest.Wander(t, 1, "r0", "r1"), nil)
	f := newFollower(t, l, []any{p.relays[0].url(), p.relays[1].url()}, "model-cpp")
	all := []*follower{f}
	robots := []string{"r0", "r1"}
	progress(all, robots...)
	for i := range robots {
		f.does("move", object{"url": p.relays[i].url()})
		p.brokers[i].kill()
		progress(all, robots[1-i])
		p.brokers[i].start()
		progress(all, robots...)
	}
}
