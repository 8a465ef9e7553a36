//go:build unix

package extensions

import (
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestSendPatterns(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		away := "[[player]]\nrobot = \"away\"\naddress = \"" + r.Address() + "\"\n"
		tokens := r.Token("admin") + r.Token("some") + "robots = [\"r1\"]\n" + r.Token("reader") + "may = [\"subscribe\"]\n"
		b := r.Serve("a", "127.0.0.1:0", strings.Join(r.Players(), "")+away+tokens)
		for _, c := range []struct {
			token, args string
			status      int
			want        string
		}{
			{"admin", "send r* stop --ttl 60", 0, "r0 ok\nr1 ok\nr2 ok\n"},
			{"reader", "send * hold", 1, "forbidden"},
			{"some", "send * hold --json", 0, `{"robots":[{"robot":"r1","ok":true}]}`},
			{"admin", "send r0 velocity 0.1", 0, "ok\n"},
			{"admin", "send r1 velocity 0.1", 1, "held by"},
			{"admin", "send r2 take", 0, "plain hold"},
			{"admin", "status", 0, "hold r2 state=held"},
			{"admin", "send * hold", 1, "away failed: away is held, but its stop is not confirmed"},
			{"admin", "status", 0, "stop=unconfirmed"},
			{"admin", "status", 0, "standing * by="},
			{"admin", "send r1 hold --reason wheel", 0, "ok\n"},
			{"admin", "status", 0, "token=admin pattern=- reason=wheel"},
			{"admin", "send * release", 1, "r1 failed: r1 is still held by admin as "},
			{"some", "send r1 hold --reason battery", 0, "ok\n"},
			{"some", "send r1 release", 1, `locked out: "wheel"); the release has ended only the hold by some as `},
			{"admin", "send r1 release", 0, `locked out: "wheel")`},
			{"admin", "send * release", 0, "away ok\nr0 ok\n"},
			{"admin", "send r1 stop --reason x", 2, "only hold takes --reason"},
			{"admin", "send x* hold", 1, "no robot"},
			{"admin", "send * goto 1 1 0", 2, "take a pattern"},
			{"admin", "send r* velocity 0.1 0 0 1", 0, "r0 ok\nr1 ok\n"},
		} {
			args := append(strings.Fields(c.args), "--broker", b.URL, "--token-file", r.Dir+"/"+c.token)
			command, output := r.Start(args...)
			if status := commandtest.AwaitExit(command); status != c.status || !strings.Contains(string(output.Text), c.want) {
				t.Errorf("%s exited with %d, want %d and %q:\n%s", c.args, status, c.status, c.want, output.Text)
			}
		}
	})
}

func TestSendWaitsForAPausedGoal(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		players := r.Players()[0]
		b := r.Serve("a", "127.0.0.1:0", players+"[[rule]]\nname = \"wait\"\nwhen = \"position.x < 1000\"\nlimit = { speed = 0 }\ngoals = \"pause\"\n")
		for _, resumes := range []bool{false, true} {
			send, output := r.Start("send", "r0", "goto", "1", "0", "0", "--ttl", "60", "--broker", b.URL)
			output.Await(1, `(ok, paused by rule wait)`)
			r.Contains(r.Succeed("status", "--broker", b.URL), "paused r0", "rules=wait")
			if resumes {
				b.Reload(players)
				output.Await(1, `(has resumed)`)
			} else {
				r.Succeed("send", "r0", "stop", "--broker", b.URL)
				output.Await(1, `(was cancelled)`)
			}
			if err := send.Wait(); (err == nil) != resumes {
				t.Errorf("resumes %v: send ended with %v", resumes, err)
			}
		}
	})
}
