//go:build unix

package mainjob

import (
	"os/exec"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/problem"
	"callboard/internal/testing/rig"
)

func TestShellWordSurvivesAShell(t *testing.T) {
	for _, name := range []string{"r0", "", "a;b", "$(x)", "it's", "~", "#1", "a b", "é&", "a=b"} {
		got, err := exec.Command("sh", "-c", "printf '<%s>' "+problem.ShellWord(name)).Output()
		if err != nil || string(got) != "<"+name+">" {
			t.Errorf("%q came back as %q, with the error %v", name, got, err)
		}
	}
}

func TestWhyQuotesTheRobotInItsRemedies(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		network := rig.Of(t)
		broker := network.Broker("b", network.Player(&rig.Robot{}).Table("a;b"))
		broker.AwaitRobots(1)
		r := commandtest.NewReloadRig(t)
		ask := func(args ...string) string {
			return string(r.Finish(append(args, "--broker", broker.WebSocketURL())...))
		}
		requireText(t, ask("why", "a;b"), "callboard send 'a;b' velocity")
		ask("send", "a;b", "hold")
		requireText(t, ask("why", "a;b"), "callboard send 'a;b' release")
	})
}
