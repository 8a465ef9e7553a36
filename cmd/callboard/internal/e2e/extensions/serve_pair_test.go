//go:build unix

package extensions

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

const noHandover = "stopping without a confirmed handover"

// servePair returns the sides of a pair with one robot, once they are in sync.
func servePair(t *testing.T) (active, standby *commandtest.Reloadable) {
	t.Helper()
	const table = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.2\n"
	r := commandtest.NewReloadRig(t)
	player := r.Players()[0]
	listen := []string{r.Address(), r.Address()}
	inner := []string{r.Address(), r.Address()}
	var sides []*commandtest.Reloadable
	for i, name := range []string{"A", "B"} {
		sides = append(sides, r.Serve("p", listen[i], player+fmt.Sprintf(table, name, inner[i], inner[1-i], listen[1-i])))
	}
	commandtest.Until(t, "a side is active and in sync", func() bool {
		for i, side := range sides {
			if now := side.Standing(); now.Active && now.InStep {
				active, standby = side, sides[1-i]
			}
		}
		return active != nil
	})
	active.Await(1, "robot up")
	return active, standby
}

// A service manager takes any other status for a failure.
func TestActiveSideExitsCleanlyAfterHandover(t *testing.T) {
	t.Parallel()
	rig.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)

		active.Signal(syscall.SIGTERM)
		active.Must(active.Process.Wait())
		commandtest.Until(t, "the other side is active", func() bool { return standby.Standing().Active })
		active.Lacks(noHandover)
	})
}

func TestStandbyExitsWithoutWarning(t *testing.T) {
	t.Parallel()
	rig.SimulatedAndReal(t, func(t *testing.T) {
		_, standby := servePair(t)

		standby.Signal(syscall.SIGTERM)
		standby.Must(standby.Process.Wait())
		standby.Lacks(noHandover)
	})
}

func TestActiveSideWarnsIfStandbyIsOutOfSync(t *testing.T) {
	t.Parallel()
	rig.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)
		standby.Signal(syscall.SIGKILL)
		commandtest.Until(t, "the active side is alone", func() bool { return active.Standing().Stands == "alone" })

		active.Signal(syscall.SIGTERM)
		active.Must(active.Process.Wait())
		active.Await(1, noHandover+".*not in sync")
	})
}

func TestActiveSideWarnsIfStandbyStalls(t *testing.T) {
	t.Parallel()
	rig.SimulatedAndReal(t, func(t *testing.T) {
		active, standby := servePair(t)
		standby.Pause()
		connections := len(active.Find("robot up"))

		active.Signal(syscall.SIGTERM)
		active.Await(1, noHandover)
		active.Must(active.Process.Wait())
		if len(active.Find("robot up")) > connections {
			t.Error("the side rebuilt its broker while it was stopping")
		}
	})
}

// A side waits ten heartbeats for a hello. Here that is longer than its shutdown may take.
func TestSideExitsCleanlyWhileItDialsASilentSide(t *testing.T) {
	t.Parallel()
	const table = "[standby]\nside = \"A\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 1\n"
	r := commandtest.NewReloadRig(t)
	silent, err := rig.Of(t).Listen("127.0.0.1:0")
	r.Must(err)
	defer silent.Close()
	side := r.Serve("p", r.Address(), r.Players()[0]+fmt.Sprintf(table, r.Address(), silent.Addr(), r.Address()))
	r.Must(silent.(*net.TCPListener).SetDeadline(time.Now().Add(commandtest.Patience)))
	dialed, err := silent.Accept()
	r.Must(err)
	defer dialed.Close()

	side.Signal(syscall.SIGTERM)
	side.Must(side.Process.Wait())
}

// The heartbeat is 0.2 s, and a side waits 3 s for its handover.
func TestSlowStandbyTakesOverUnlessWarned(t *testing.T) {
	for delay, takesOver := range map[time.Duration]bool{
		100 * time.Millisecond: true,
		300 * time.Millisecond: true,
		4 * time.Second:        false,
	} {
		t.Run(delay.String(), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				active, standby := servePair(t)
				time.AfterFunc(delay, standby.Pause())

				active.Signal(syscall.SIGTERM)
				active.Must(active.Process.Wait())
				if !takesOver {
					active.Await(1, noHandover)
					return
				}
				active.Lacks(noHandover)
				if !standby.Standing().Active {
					t.Error("the side has exited, and the other is not active")
				}
			})
		})
	}
}

func TestSwitchSucceedsOnlyIfStandbyAnswers(t *testing.T) {
	t.Parallel()
	switchOver := func(side *commandtest.Reloadable) error {
		command, _ := side.Start("standby", "switch", "--broker", "ws"+strings.TrimPrefix(side.URL, "http")+"/ws")
		return command.Wait()
	}
	t.Run("healthy", func(t *testing.T) {
		t.Parallel()
		rig.SimulatedAndReal(t, func(t *testing.T) {
			active, standby := servePair(t)
			active.Must(switchOver(active))
			commandtest.Until(t, "the other side is active", func() bool { return standby.Standing().Active })
		})
	})
	t.Run("stalled", func(t *testing.T) {
		t.Parallel()
		rig.SimulatedAndReal(t, func(t *testing.T) {
			active, standby := servePair(t)
			standby.Pause()
			if switchOver(active) == nil {
				t.Error("the switch succeeded although the standby is paused")
			}
		})
	})
}
