package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/sorting"
	"callboard/internal/tempdir"
)

// tasks measures requests that one program does for another.
func tasks() Workload {
	return Workload{
		Name:    "tasks",
		Summary: "requests between programs, compared with NATS and plain sockets",
		About: `Measures requests and replies between two clients in this process. The broker is a
separate process. Systems:

  declared      callboard serve with a declared queue: tasks and results are stored
  passing       callboard serve with a queue that exists only as long as its worker
  JetStream     nats-server with a file-backed work queue and an acknowledgement per
                task. Replies use core NATS and are not stored
  NATS          nats-server request/reply, without storage
  sockets       no broker: numbered, length-prefixed frames on one TCP connection

A worker echoes each request and has up to 1,000 tasks in flight. Clients use the Go
libraries (clients/go, nats.go) with one goroutine per request. Parts:

  callers       100 to 5,000 concurrent requests of 256 bytes
  bodies        1,000 concurrent requests of 256 bytes to 10 kB
  crowd         50,000 concurrent requests of 256 bytes
  large         20 concurrent requests of 1 MiB, less 4 KiB for the envelope
  order         delivery order of 1,000 raw requests pipelined on one connection
  hang          four responsive workers, with and without a fifth that never replies

The systems run in a different order in each round, and the median round is reported.
NATS is skipped unless nats-server is next to this binary or in PATH (make bench
builds it).`,
		Examples: []string{
			"callboard bench tasks",
			"callboard bench tasks --only callers --rounds 5 --json",
		},
		Parameters: []Parameter{
			{"only", "`PART` to measure: callers, bodies, crowd, large, order or hang (default all)", ""},
			{"rounds", "number `N` of rounds per system and case; crowd and hang run a third as many", 21},
			{"crowd", "number `N` of concurrent requests in the crowd part", 50_000},
		},
		Run: func(ctx context.Context, v Values, report func(Result)) error {
			return measureTasks(ctx, v, servingTasks, report)
		},
	}
}

// taskSystem carries requests to a server, and answers back.
type taskSystem interface {
	// ask sends a request and returns its answer.
	ask(ctx context.Context, body []byte) ([]byte, error)
	// stream sends requests over one connection without waiting for their answers,
	// and returns the answers and the order in which the server got the requests.
	stream(ctx context.Context, bodies [][]byte) (answers, served [][]byte, err error)
	// stop ends it, and returns what went wrong before.
	stop() error
}

// namedSystem is a system with what it is called in figures.
type namedSystem struct {
	name string
	pid  int // of its broker's process; 0: it has none beside this one
	taskSystem
}

// processor returns what a system's broker and this process have used.
func (s *namedSystem) processor() time.Duration {
	used := processorTime()
	if s.pid != 0 {
		if more, err := benchtest.Processor(s.pid); err == nil {
			used += more
		}
	}
	return used
}

// broker is a broker that was started.
type broker struct {
	url  string
	pid  int // 0: in this process
	stop func() error
}

// taskCase is so many requests of a size.
type taskCase struct{ requests, size int }

func (c taskCase) String() string {
	return fmt.Sprintf("%s at once, %s", grouped(c.requests), byteCount(c.size))
}

func grouped(n int) string {
	text := strconv.Itoa(n)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

func byteCount(n int) string {
	switch {
	case n >= 1<<19:
		return "1 MiB"
	case n >= 1024 && n%1024 == 0:
		return strconv.Itoa(n/1024) + " kB"
	}
	return strconv.Itoa(n) + " B"
}

// body returns the text of a request: JSON of so many bytes that begins with its number.
func (c taskCase) body(number int) []byte {
	text := fmt.Sprintf(`"%d `, number)
	return []byte(text + strings.Repeat("x", max(0, c.size-len(text)-1)) + `"`)
}

// largest is what fits into one message of 1 MiB beside what is around it.
const largest = 1<<20 - 4<<10

// taskParts are the parts of the workload that are cases, in their order.
func taskParts(v Values) []struct {
	name  string
	cases []taskCase
} {
	return []struct {
		name  string
		cases []taskCase
	}{
		{"callers", []taskCase{{100, 256}, {500, 256}, {1000, 256}, {2000, 256}, {5000, 256}}},
		{"bodies", []taskCase{{1000, 256}, {1000, 512}, {1000, 1 << 10}, {1000, 5 << 10}, {1000, 10 << 10}}},
		{"crowd", []taskCase{{v.Int("crowd"), 256}}},
		{"large", []taskCase{{20, largest}}},
	}
}

// startTasks starts callboard serve with a configuration.
type startTasks func(ctx context.Context, config string) (*broker, error)

func measureTasks(ctx context.Context, v Values, start startTasks, report func(Result)) (err error) {
	only := v.Text("only")
	for _, name := range []string{"rounds", "crowd"} {
		if v.Int(name) < 1 {
			return fmt.Errorf("--%s is %d, expected at least 1", name, v.Int(name))
		}
	}
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	all, stop, err := startTaskSystems(ctx, dir, start)
	defer func() { err = errors.Join(err, stop()) }()
	if err != nil {
		return err
	}
	known, long := false, (v.Int("rounds")+2)/3 // long: rounds of what takes long
	for _, part := range taskParts(v) {
		if only != "" && only != part.name {
			continue
		}
		known = true
		for _, c := range part.cases {
			rounds := v.Int("rounds")
			if part.name == "crowd" {
				rounds = long
			}
			if err := c.measure(ctx, all, rounds, report); err != nil {
				return fmt.Errorf("%s: %w", c, err)
			}
		}
	}
	if only == "" || only == "order" {
		known = true
		if err := measureOrder(ctx, all, report); err != nil {
			return err
		}
	}
	if only == "" || only == "hang" {
		known = true
		if err := measureHang(ctx, all, long, report); err != nil {
			return err
		}
	}
	if !known {
		return fmt.Errorf("--only is %q, expected callers, bodies, crowd, large, order or hang", only)
	}
	return nil
}

// turn is what a system was seen to do in one case.
type turn struct {
	right     int
	rate      float64 // requests a second
	p50, p99  time.Duration
	processor time.Duration // of a request
}

// measure has each system do a case in turn, after one turn to warm up, and reports the
// median turns.
func (c taskCase) measure(ctx context.Context, all []namedSystem, rounds int, report func(Result)) error {
	turns := make([][]turn, len(all))
	bodies := make([][]byte, c.requests)
	for i := range bodies {
		bodies[i] = c.body(i)
	}
	order := rand.New(rand.NewPCG(uint64(c.requests), uint64(c.size)))
	for round := range rounds + 1 {
		// At random: what a system leaves behind (garbage, a commit) must not always meet the same one.
		for _, at := range order.Perm(len(all)) {
			t, err := c.run(ctx, all[at], bodies)
			if err != nil {
				return fmt.Errorf("%s: %w", all[at].name, err)
			}
			if round > 0 {
				turns[at] = append(turns[at], t)
			}
		}
	}
	medians := map[string]turn{}
	for i, s := range all {
		m := median(turns[i])
		medians[s.name] = m
		name := s.name + ", " + c.String()
		report(Result{Case: name, Metric: "answered right", Value: 100 * float64(m.right) / float64(c.requests), Unit: "%"})
		report(Result{Case: name, Metric: "requests", Value: m.rate, Unit: "1/s"})
		report(Result{Case: name, Metric: "p50", Value: m.p50.Seconds() * 1e3, Unit: "ms"})
		report(Result{Case: name, Metric: "p99", Value: m.p99.Seconds() * 1e3, Unit: "ms"})
		report(Result{Case: name, Metric: "processor time", Value: m.processor.Seconds() * 1e6, Unit: "us"})
	}
	for _, pair := range [][2]string{{declaredName, jetStreamName}, {passingName, natsName}} {
		ours, theirs := medians[pair[0]], medians[pair[1]]
		if theirs.rate > 0 {
			name := pair[0] + " / " + pair[1] + ", " + c.String()
			report(Result{Case: name, Metric: "requests", Value: ours.rate / theirs.rate, Unit: "ratio"})
			report(Result{Case: name, Metric: "p99", Value: float64(ours.p99) / float64(theirs.p99), Unit: "ratio"})
			report(Result{Case: name, Metric: "processor time", Value: float64(ours.processor) / float64(theirs.processor), Unit: "ratio"})
		}
	}
	return nil
}

// median returns the turn of the median rate, with the worst share that was right, and
// the median processor time.
func median(turns []turn) turn {
	worst := slices.MinFunc(turns, func(a, b turn) int { return a.right - b.right }).right
	sorting.SortFunc(turns, func(a, b turn) int { return int(a.rate - b.rate) })
	m := turns[len(turns)/2]
	m.right = worst
	sorting.SortFunc(turns, func(a, b turn) int { return int(a.processor - b.processor) })
	m.processor = turns[len(turns)/2].processor
	return m
}

// run has all requests of a case asked for at once.
func (c taskCase) run(ctx context.Context, s namedSystem, bodies [][]byte) (turn, error) {
	var asking sync.WaitGroup
	took := make([]time.Duration, len(bodies))
	errs := make([]error, len(bodies))
	used, began := s.processor(), time.Now()
	for i, body := range bodies {
		asking.Go(func() {
			answer, err := s.ask(ctx, body)
			took[i] = time.Since(began)
			if err == nil && string(answer) != string(body) {
				err = fmt.Errorf("request %d is answered by %.40q", i, answer)
			}
			errs[i] = err
		})
	}
	asking.Wait()
	t := turn{rate: float64(len(bodies)) / time.Since(began).Seconds(), processor: (s.processor() - used) / time.Duration(len(bodies))}
	for _, err := range errs {
		if err == nil {
			t.right++
		}
	}
	sorting.Sort(took)
	t.p50, t.p99 = quantile(took, 0.5), quantile(took, 0.99)
	if t.right == 0 {
		return t, errors.Join(errs[0], ctx.Err())
	}
	return t, ctx.Err()
}
