package web_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/sim/simtest"

	"github.com/chromedp/cdproto/cdp"
	cdpnetwork "github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/cdproto/systeminfo"
	"github.com/chromedp/chromedp"
)

// BenchmarkCrowd opens the page on a broker in a process of its own, with robots
// that all drive about in the simulator. An operation is ten seconds: -benchtime 360x
// is an hour. It reports
//
//   - frames/s, the longest time between two frames (worst-ms), and how many took more
//     than three of the display's, 50 ms (long-frames);
//   - processor time of a frame for script and layout (script-ms/frame);
//   - memory at the end: the script's (heap-MB), and all that the tab's process has to
//     itself (tab-MB);
//   - how much of a processor the broker takes more than without the page (broker-%): the
//     median of turns with and without, since a machine's speed drifts.
func BenchmarkCrowd(b *testing.B) {
	chromium := browser(b)
	for _, robots := range []int{100, 1000} {
		b.Run(fmt.Sprint(robots), func(b *testing.B) {
			broker := crowd(b, robots)
			p := open(b, chromium, broker.URL)
			if _, err := chromedp.Call(p.ctx, cdpnetwork.Disable, cdp.Empty{}); err != nil { // else this program is told of every message
				b.Fatal(err)
			}
			shown := fmt.Sprintf(`window.callboard?.robots.filter((r) => r.x !== undefined).length === %d`, robots)
			p.until(shown)
			processorTime(p, broker, 5) // the page has loaded after that
			var m smoothness
			taken := mainThread(p)
			for b.Loop() {
				more := value[smoothness](p, measure)
				m = smoothness{m.Frames + more.Frames, m.Long + more.Long, m.Seconds + more.Seconds, max(m.Worst, more.Worst), more.Memory}
			}
			b.ReportMetric(1000*(mainThread(p)-taken)/float64(m.Frames), "script-ms/frame")
			b.ReportMetric(float64(m.Frames)/m.Seconds, "frames/s")
			b.ReportMetric(m.Worst, "worst-ms")
			b.ReportMetric(m.Memory/1e6, "heap-MB")
			b.ReportMetric(tabMemory(p)/1e6, "tab-MB")
			b.ReportMetric(float64(m.Long), "long-frames")
			p.shot(fmt.Sprintf("crowd-%d", robots))
			var more []float64
			for range 5 {
				with := processorTime(p, broker, 3)
				p.run(chromedp.Navigate("about:blank"))
				more = append(more, with-processorTime(p, broker, 3))
				p.run(chromedp.Navigate(broker.URL))
				p.until(shown)
				processorTime(p, broker, 2)
			}
			slices.Sort(more)
			b.ReportMetric(100*more[len(more)/2], "broker-%")
		})
	}
}

// smoothness is what measure measures.
type smoothness struct {
	Frames  int     `json:"frames"`
	Long    int     `json:"long"`
	Seconds float64 `json:"seconds"`
	Worst   float64 `json:"worst"`  // ms
	Memory  float64 `json:"memory"` // bytes
}

const measure = `new Promise((done) => {
	const begun = performance.now(), from = callboard.map.frames;
	let last = begun, worst = 0, long = 0;
	const frame = (now) => {
		worst = Math.max(worst, now - last);
		if (Math.round(now - last) > 50) long++;
		last = now;
		if (now - begun < 10_000) return requestAnimationFrame(frame);
		done({ frames: callboard.map.frames - from, seconds: (now - begun) / 1000, worst, long, memory: performance.memory?.usedJSHeapSize ?? 0 });
	};
	requestAnimationFrame((now) => { last = now; requestAnimationFrame(frame); });
})`

// crowd starts a broker that reads so many simulated robots.
func crowd(b testing.TB, robots int) *benchtest.Process {
	b.Helper()
	names := make([]string, robots)
	for i := range names {
		names[i] = fmt.Sprintf("r%d", i)
	}
	address, err := benchtest.FreeAddress()
	if err != nil {
		b.Fatal(err)
	}
	text := fmt.Sprintf("[broker]\nid = \"b1\"\nlisten = %q\ndata = \"data\"\n", address)
	text += fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\n", simtest.Swarm(b, names...))
	for i, name := range names {
		text += fmt.Sprintf("%s = [\"position2d:%d\", \"ranger:%[2]d\"]\n", name, i)
	}
	file := filepath.Join(b.TempDir(), "callboard.toml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
	return start(b, file)
}

// mainThread is how much processor time the page's main thread has taken, in seconds.
func mainThread(p *page) float64 {
	p.t.Helper()
	if _, err := chromedp.Call(p.ctx, performance.Enable, performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks}); err != nil {
		p.t.Fatal(err)
	}
	got, err := chromedp.Call(p.ctx, performance.GetMetrics, cdp.Empty{})
	if err != nil {
		p.t.Fatal(err)
	}
	for _, m := range got.Metrics {
		if m.Name == "TaskDuration" {
			return m.Value
		}
	}
	p.t.Fatal("the browser tells no TaskDuration")
	return 0
}

// processorTime is how much of a processor a process takes, for some seconds of the
// browser's.
func processorTime(p *page, broker *benchtest.Process, about int) float64 {
	p.t.Helper()
	taken := func() float64 {
		used, err := benchtest.Processor(broker.PID())
		if err != nil {
			p.t.Skip(err)
		}
		return used.Seconds()
	}
	before := taken()
	seconds := value[float64](p, fmt.Sprintf(`new Promise((done) => { const begun = performance.now(); setTimeout(() => done((performance.now() - begun) / 1000), %d); })`, 1000*about))
	return (taken() - before) / seconds
}

// tabMemory returns the anonymous resident bytes of the largest renderer: the "memory
// footprint" of the browser's task manager.
func tabMemory(p *page) (most float64) {
	p.t.Helper()
	all, err := chromedp.CallBrowser(p.ctx, systeminfo.GetProcessInfo, cdp.Empty{})
	if err != nil {
		p.t.Fatal(err)
	}
	for _, process := range all.ProcessInfo {
		if process.Type != "renderer" {
			continue
		}
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", process.ID)) // a spare one may have ended
		_, after, _ := strings.Cut(string(status), "RssAnon:")
		var kib float64
		fmt.Sscan(after, &kib)
		most = max(most, 1024*kib)
	}
	return most
}
