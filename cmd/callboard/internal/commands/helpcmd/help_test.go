package helpcmd

import (
	"slices"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/commands/cmdutil"
)

func TestOldNamesHaveHelpButAreNotOffered(t *testing.T) {
	commands := []cmdutil.Command{{Name: "dock"}, {Name: "park", Summary: "dock a robot", Hidden: true}}
	help := &Help{
		Commands:         func() []cmdutil.Command { return commands[:1] },
		AcceptedCommands: func() []cmdutil.Command { return commands },
	}
	text, err := help.helpOn([]string{"park"})
	if err != nil || !strings.HasPrefix(text, "callboard park - dock a robot\n") {
		t.Errorf("help park gave %q, %v", text, err)
	}
	if topics := help.helpTopics(); !slices.Contains(topics, "dock") || slices.Contains(topics, "park") {
		t.Errorf("the topics are %q; expected dock without park", topics)
	}
}
