package robots_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip/clipwriter"
	"callboard/bridge/recording"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/internal/clock"
	"callboard/internal/metric"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
)

type noSink struct{}

func (noSink) Matched(string, *subscribe.Matched, time.Time) {}
func (noSink) Robot(robots.Event)                            {}
func (noSink) Failed(subscribe.Failure)                      {}

// recordEvents publishes readings that make a rule true 100 times, then calls done and shuts down.
func recordEvents(t *testing.T, c robots.Config, clips clipwriter.Config, dir string, done func()) *clipwriter.Writer {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	c.Matcher, err = subscribe.New(subscribe.Config{})
	must(err)
	c.RuleMatcher, err = subscribe.New(subscribe.Config{})
	must(err)
	c.Sink, c.Rules = noSink{}, []config.Rule{{Name: "stall", When: "position.stall", Record: &config.Record{Dir: dir, Keep: 1e9}}}
	c.Clock = clock.New()
	clips.Now = c.Clock.Micro
	clips.Logger = slog.New(slog.DiscardHandler)
	writer := clipwriter.New(clips)
	c.Clips = writer
	r, err := robots.New(c)
	must(err)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	defer running.Wait()
	defer cancel()
	defer done()
	must(r.AddPublished("r0"))
	for at := range 202 {
		x := &published.Reading{Interface: player.InterfacePosition2D, Time: new(float64(at))}
		x.Body, err = iface.Append(nil, &iface.Position2DData{Stall: uint8(at % 2 * min(1, 201-at))})
		must(err)
		_, err = r.OpenPublished("r0", x)
		must(err)
		must(r.Publish("r0", []*published.Reading{x}, func([]*subscribe.Matched, *shadow.Piece) {}))
	}
	return writer
}

func TestSlowDiskLosesClipsButDelaysNoReading(t *testing.T) {
	dir, disk, metrics := t.TempDir(), make(chan struct{}), metric.New()
	hang := func(string) (*recording.World, error) { <-disk; return nil, nil }
	writer := recordEvents(t, robots.Config{}, clipwriter.Config{Memory: 40_000, Files: hang}, dir, func() { close(disk) })
	writer.Measure(metrics)
	page := httptest.NewRecorder()
	metrics.Handler(func(*http.Request) func(string, string) bool { return nil }).ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
	count := func(name string) int {
		n, err := strconv.Atoi(string(regexp.MustCompile(name + ` (\d+)`).FindSubmatch(page.Body.Bytes())[1]))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	written, lost := count(`clips_written_total\{rule="stall"\}`), count(`reason="slow"\}`)
	if written == 0 || lost == 0 || written+lost != 100 || len(writer.List()) != written {
		t.Errorf("of 100 clips, %d were written, %d listed and %d lost", written, len(writer.List()), lost)
	}
	if standby := recordEvents(t, robots.Config{Shadow: true}, clipwriter.Config{}, dir, func() {}); len(standby.List()) != written {
		t.Errorf("a standby lists %d clips, want only the %d of the earlier process", len(standby.List()), written)
	}
}
