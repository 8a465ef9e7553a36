//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge"
)

const noHandover = "stopping without a confirmed handover"

// servePair returns the sides of a pair with one robot, once they are in sync.
func servePair(t *testing.T) (active, standby *reloadable) {
	t.Helper()
	const table = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.2\n"
	r := newReloadRig(t)
	player := r.players()[0]
	listen := []string{r.address(), r.address()}
	inner := []string{r.address(), r.address()}
	var sides []*reloadable
	for i, name := range []string{"A", "B"} {
		sides = append(sides, r.serve("p", listen[i], player+fmt.Sprintf(table, name, inner[i], inner[1-i], listen[1-i])))
	}
	until(t, "a side is active and in sync", func() bool {
		for i, side := range sides {
			if now := side.standing(); now.Active && now.InStep {
				active, standby = side, sides[1-i]
			}
		}
		return active != nil
	})
	active.await(1, "robot up")
	return active, standby
}

// A service manager takes any other status for a failure.
func TestActiveSideExitsCleanlyAfterHandover(t *testing.T) {
	t.Parallel()
	active, standby := servePair(t)

	active.signal(syscall.SIGTERM)
	active.must(active.process.Wait())
	until(t, "the other side is active", func() bool { return standby.standing().Active })
	active.lacks(noHandover)
}

func TestStandbyExitsWithoutWarning(t *testing.T) {
	t.Parallel()
	_, standby := servePair(t)

	standby.signal(syscall.SIGTERM)
	standby.must(standby.process.Wait())
	standby.lacks(noHandover)
}

func TestActiveSideWarnsIfStandbyIsOutOfSync(t *testing.T) {
	t.Parallel()
	active, standby := servePair(t)
	standby.signal(syscall.SIGKILL)
	until(t, "the active side is alone", func() bool { return active.standing().Stands == "alone" })

	active.signal(syscall.SIGTERM)
	active.must(active.process.Wait())
	active.await(1, noHandover+".*not in sync")
}

func TestActiveSideWarnsIfStandbyStalls(t *testing.T) {
	t.Parallel()
	active, standby := servePair(t)
	standby.pause()
	connections := len(active.find("robot up"))

	active.signal(syscall.SIGTERM)
	active.await(1, noHandover)
	active.must(active.process.Wait())
	if len(active.find("robot up")) > connections {
		t.Error("the side rebuilt its broker while it was stopping")
	}
}

// A side waits ten heartbeats for a hello. Here that is longer than its shutdown may take.
func TestSideExitsCleanlyWhileItDialsASilentSide(t *testing.T) {
	t.Parallel()
	const table = "[standby]\nside = \"A\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 1\n"
	r := newReloadRig(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	r.must(err)
	defer silent.Close()
	side := r.serve("p", r.address(), r.players()[0]+fmt.Sprintf(table, r.address(), silent.Addr(), r.address()))
	r.must(silent.(*net.TCPListener).SetDeadline(time.Now().Add(limit)))
	dialed, err := silent.Accept()
	r.must(err)
	defer dialed.Close()

	side.signal(syscall.SIGTERM)
	side.must(side.process.Wait())
}

// The standby can fall out of sync while it is paused. The warning is then the right outcome.
func TestSlowStandbyTakesOverUnlessWarned(t *testing.T) {
	t.Parallel()
	active, standby := servePair(t)
	standby.pause()

	active.signal(syscall.SIGTERM)
	active.await(1, "no longer active|"+noHandover)
	standby.signal(syscall.SIGCONT)
	active.must(active.process.Wait())
	until(t, "the other side is active, or there is a warning", func() bool {
		return standby.standing().Active || active.find(noHandover) != nil
	})
}

func (b *reloadable) signal(s syscall.Signal) {
	b.Helper()
	b.must(b.process.Process.Signal(s))
}

// pause returns once all threads of the process have stopped.
func (b *reloadable) pause() {
	b.Helper()
	b.signal(syscall.SIGSTOP)
	_, err := syscall.Wait4(b.process.Process.Pid, nil, syscall.WUNTRACED, nil)
	b.must(err)
}

func (b *reloadable) standing() (now bridge.Standing) {
	answer, err := http.Get(b.url + "/api/standby")
	b.must(err)
	defer answer.Body.Close()
	b.must(json.NewDecoder(answer.Body).Decode(&now))
	return now
}

func TestSwitchSucceedsOnlyIfStandbyAnswers(t *testing.T) {
	t.Parallel()
	switchOver := func(side *reloadable) error {
		command, _ := side.start("standby", "switch", "--broker", "ws"+strings.TrimPrefix(side.url, "http")+"/ws")
		return command.Wait()
	}
	t.Run("healthy", func(t *testing.T) {
		t.Parallel()
		active, standby := servePair(t)
		active.must(switchOver(active))
		until(t, "the other side is active", func() bool { return standby.standing().Active })
	})
	t.Run("stalled", func(t *testing.T) {
		t.Parallel()
		active, standby := servePair(t)
		standby.pause()
		if switchOver(active) == nil {
			t.Error("the switch succeeded although the standby is paused")
		}
	})
}
