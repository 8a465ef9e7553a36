//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/rigtest"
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
	rigtest.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)

		active.signal(syscall.SIGTERM)
		active.must(active.process.Wait())
		until(t, "the other side is active", func() bool { return standby.standing().Active })
		active.lacks(noHandover)
	})
}

func TestStandbyExitsWithoutWarning(t *testing.T) {
	t.Parallel()
	rigtest.SimulatedAndReal(t, func(t *testing.T) {
		_, standby := servePair(t)

		standby.signal(syscall.SIGTERM)
		standby.must(standby.process.Wait())
		standby.lacks(noHandover)
	})
}

func TestActiveSideWarnsIfStandbyIsOutOfSync(t *testing.T) {
	t.Parallel()
	rigtest.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)
		standby.signal(syscall.SIGKILL)
		until(t, "the active side is alone", func() bool { return active.standing().Stands == "alone" })

		active.signal(syscall.SIGTERM)
		active.must(active.process.Wait())
		active.await(1, noHandover+".*not in sync")
	})
}

func TestActiveSideWarnsIfStandbyStalls(t *testing.T) {
	t.Parallel()
	rigtest.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)
		standby.pause()
		connections := len(active.find("robot up"))

		active.signal(syscall.SIGTERM)
		active.await(1, noHandover)
		active.must(active.process.Wait())
		if len(active.find("robot up")) > connections {
			t.Error("the side rebuilt its broker while it was stopping")
		}
	})
}

// A side waits ten heartbeats for a hello. Here that is longer than its shutdown may take.
func TestSideExitsCleanlyWhileItDialsASilentSide(t *testing.T) {
	t.Parallel()
	const table = "[standby]\nside = \"A\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 1\n"
	r := newReloadRig(t)
	silent, err := rigtest.Of(t).Listen("127.0.0.1:0")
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

// The heartbeat is 0.2 s, and a side waits 3 s for its handover.
func TestSlowStandbyTakesOverUnlessWarned(t *testing.T) {
	for delay, takesOver := range map[time.Duration]bool{
		100 * time.Millisecond: true,
		300 * time.Millisecond: true,
		4 * time.Second:        false,
	} {
		t.Run(delay.String(), func(t *testing.T) {
			rigtest.Simulate(t, func(t *testing.T) {
				active, standby := servePair(t)
				time.AfterFunc(delay, standby.pause())

				active.signal(syscall.SIGTERM)
				active.must(active.process.Wait())
				if !takesOver {
					active.await(1, noHandover)
					return
				}
				active.lacks(noHandover)
				if !standby.standing().Active {
					t.Error("the side has exited, and the other is not active")
				}
			})
		})
	}
}

func (b *reloadable) signal(s syscall.Signal) {
	b.Helper()
	b.must(b.process.Signal(s))
}

// pause returns once all threads of the process have stopped. In simulated time, it stalls the network.
func (b *reloadable) pause() (resume func()) {
	b.Helper()
	if simulated, ok := b.process.(*rigtest.Process); ok {
		simulated.Cable.Stall()
		return simulated.Cable.Resume
	}
	b.signal(syscall.SIGSTOP)
	_, err := syscall.Wait4(pidOf(b.process), nil, syscall.WUNTRACED, nil)
	b.must(err)
	return func() { b.signal(syscall.SIGCONT) }
}

func (b *reloadable) standing() (now bridge.Standing) {
	answer, err := rigtest.Of(b.T).HTTP().Get(b.url + "/api/standby")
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
		rigtest.SimulatedAndReal(t, func(t *testing.T) {
			active, standby := servePair(t)
			active.must(switchOver(active))
			until(t, "the other side is active", func() bool { return standby.standing().Active })
		})
	})
	t.Run("stalled", func(t *testing.T) {
		t.Parallel()
		rigtest.SimulatedAndReal(t, func(t *testing.T) {
			active, standby := servePair(t)
			standby.pause()
			if switchOver(active) == nil {
				t.Error("the switch succeeded although the standby is paused")
			}
		})
	})
}
