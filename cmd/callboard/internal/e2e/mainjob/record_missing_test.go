//go:build unix

package mainjob

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestNoRulePassesForARobotThatNeverAnswered(t *testing.T) {
	for _, name := range []string{"run.mcap", "run.log"} {
		rig.Simulate(t, func(t *testing.T) {
			r := commandtest.NewReloadRig(t)
			dead := rig.PlayerTable(r.Address(), "dead")
			r.WriteFile("robots.toml", r.Players()[0]+"world = \"a\"\n"+dead+"world = \"b\"\n")
			output := filepath.Join(t.TempDir(), name)
			const loss = "dead never answered"
			recorder, printed := r.Start("record", "-o", output, "--config", filepath.Join(r.Dir, "robots.toml"), "--duration", "2")
			if recorder.Wait() == nil {
				t.Errorf("record of %s exits with status 0", name)
			}
			printed.Await(1, loss)
			r.Contains(r.Succeed("check", output), loss, "1 warning")
			query := []string{"query", output, "--never", "position.x > 1000"}
			for _, flags := range [][]string{nil, {"--per-world"}} {
				command, log := r.Start(append(query, flags...)...)
				if command.Wait() == nil {
					t.Errorf("%s passes with %v", name, flags)
				}
				log.Await(1, "incomplete: "+loss)
			}
			r.Succeed(append(query, "--allow-damaged")...)
			r.Succeed(append(query, "--robot", "r0")...)
		})
	}
}

func TestABrokersRobotsKeepTheirPortsInAReplay(t *testing.T) {
	for _, name := range []string{"run.mcap", "run.log"} {
		rig.Simulate(t, func(t *testing.T) {
			r := commandtest.NewReloadRig(t)
			var players []*rig.Player
			var tables string
			for i := range 12 {
				players = append(players, rig.Of(t).Player(&rig.Robot{Lasers: 1}))
				tables += players[i].Table(fmt.Sprint("r", i))
			}
			broker := r.Serve("b", r.Address(), tables)
			output := filepath.Join(t.TempDir(), name)
			r.Succeed("record", "-o", output, "--broker", broker.URL, "--duration", "5")
			for _, p := range players {
				p.Stop()
			}
			_, log := r.Start("replay", output)
			for i, p := range players {
				port := p.Address[strings.LastIndex(p.Address, ":"):]
				log.Await(1, fmt.Sprintf(`%s\b.*\br%d\b`, port, i))
			}
		})
	}
}

func TestRobotsOfOneServerShareTheirPortInAReplay(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		server := rig.Of(t).Player(&rig.Robot{Lasers: 2})
		table := fmt.Sprintf("[[player]]\naddress = %q\nrobots = { left = [\"laser:0\"], right = [\"laser:1\"] }\n", server.Address)
		output := filepath.Join(t.TempDir(), "run.log")
		r.Succeed("record", "-o", output, "--broker", r.Serve("b", r.Address(), table).URL, "--duration", "3")
		server.Stop()
		_, log := r.Start("replay", output)
		log.Await(1, server.Address[strings.LastIndex(server.Address, ":"):]+`\b.*left.*right`)
	})
}
