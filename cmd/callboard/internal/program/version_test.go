package program

import (
	"runtime/debug"
	"testing"
)

func TestVersionCommitNote(t *testing.T) {
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"}
	for want, settings := range map[string][]debug.BuildSetting{
		"":                                 {{Key: "GOOS", Value: "linux"}},
		" (commit 0123456789ab)":           {revision, {Key: "vcs.modified", Value: "false"}},
		" (commit 0123456789ab, modified)": {revision, {Key: "vcs.modified", Value: "true"}},
	} {
		if got := commitNote(settings); got != want {
			t.Errorf("commitNote(%v) = %q, expected %q", settings, got, want)
		}
	}
}
