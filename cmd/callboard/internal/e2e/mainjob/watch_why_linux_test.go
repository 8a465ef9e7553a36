package mainjob

import (
	"bufio"
	"regexp"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/commands/clientcmd"
	"callboard/cmd/callboard/internal/testing/commandtest"
)

func TestWatchShowsTheTermsWithoutAMatch(t *testing.T) {
	terminal, _ := onTerminal(t, 120, 24, "watch", "position.speed > 90", "--robot", "r0", "--broker", commandtest.NewBroker(t))
	if err := terminal.SetReadDeadline(time.Now().Add(commandtest.Patience + clientcmd.ExplainAfter)); err != nil {
		t.Fatal(err)
	}
	term := regexp.MustCompile(`^  position.speed > 90 +false `)
	var said []string
	for lines := bufio.NewScanner(terminal); lines.Scan(); {
		if term.MatchString(lines.Text()) {
			return
		}
		said = append(said, lines.Text())
	}
	t.Errorf("the term is missing in %q", said)
}
