package repeats

import (
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"callboard/internal/lograte"
)

func TestWarnsOnceInTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var output strings.Builder
		logger := slog.New(slog.NewTextHandler(&output, &slog.HandlerOptions{Level: slog.LevelDebug}))
		warnings := lograte.New(logger)
		defer warnings.Close()
		log := New(warnings, logger)
		log.Warn("a", "first")
		log.Warn("a", "again")
		log.Warn("b", "other")
		<-time.After(9 * time.Minute)
		log.Warn("a", "soon")
		<-time.After(time.Minute)
		log.Warn("a", "later")
		log.Reset()
		log.Warn("a", "reset")
		got := regexp.MustCompile(`level=.*`).FindAllString(output.String(), -1)
		want := []string{
			"level=WARN msg=first", "level=DEBUG msg=again", "level=WARN msg=other", "level=DEBUG msg=soon",
			"level=WARN msg=later repeats=2", "level=WARN msg=reset",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
	})
}
