package mainjob

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestStatusOfAHeldFleetOnATerminal(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	address := r.Address()
	_, log := r.Start("demo", "--robots", "100", "--player-port", "0", "--listen", address)
	log.Await(1, `http://`)
	broker := []string{"--broker", "ws://" + address + "/ws"}
	r.Prints(`robots=100 away=0`, append([]string{"status"}, broker...)...)
	r.Prints(`.`, append([]string{"send", "*", "hold", "--reason", "lunch"}, broker...)...)
	show := func(flags ...string) string {
		terminal, cmd := onTerminal(t, 120, 40, append(append([]string{"status"}, flags...), broker...)...)
		r.Must(terminal.SetReadDeadline(time.Now().Add(commandtest.Patience)))
		text, _ := readUntilExit(terminal, cmd)
		return regexp.MustCompile("\r|\x1b\\[[0-9;]*m").ReplaceAllString(string(text), "")
	}

	summary := show()
	problemsFirst := `^1 broker, 100 robots, (\d+) clients?.*\n\nProblems \(\d\)\n(?s:.*?)100  r0,r1,r2,r3,r4,… +held by .*: lunch\n`
	match := regexp.MustCompile(problemsFirst + `(?s:.*)\nBrokers \(1\)\n.*\n\S+ +(?:ws\S+ +)?100 +100 +(\d+) (?s:.*)… and 92 more`).FindStringSubmatch(summary)
	if match == nil || match[1] != match[2] || strings.Count(summary, "\n") > 60 {
		t.Errorf("want a short summary with the hold first, and one count of clients; got\n%s", summary)
	}
	for _, flag := range []string{"--all", "r99"} {
		if whole := show(flag); !regexp.MustCompile(`\nr99 +held `).MatchString(whole) {
			t.Errorf("status %s lacks the hold of r99:\n%s", flag, whole)
		}
	}
}
