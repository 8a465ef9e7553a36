package cmdutil

import (
	"fmt"
	"strconv"
	"time"

	"callboard/internal/safetext"
)

// progressPeriod is how often progress is told, and progressDelay when first:
// what is quick needs none.
const (
	progressPeriod = 200 * time.Millisecond
	progressDelay  = 500 * time.Millisecond
)

// Progress tells people on a terminal how far a long work is, until done is
// called; text words it, for the time that it took so far. alone says that
// nothing is printed to stdout meanwhile, which may be the same terminal.
func (env *Env) Progress(what string, alone bool, text func(took time.Duration) string) (done func()) {
	if !alone && env.Terminal(env.Stdout) {
		return func() {}
	}
	began := time.Now()
	return env.StatusLine(progressPeriod, func(now time.Time) string {
		took := now.Sub(began)
		if took < progressDelay {
			return ""
		}
		return what + ": " + text(took)
	})
}

// StatusLine shows a line on a terminal every period, unless it is empty, until
// stop is called.
func (env *Env) StatusLine(period time.Duration, line func(now time.Time) string) (stop func()) {
	if !env.Terminal(env.Stderr) {
		return func() {}
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		t := time.NewTicker(period)
		defer t.Stop()
		for {
			select {
			case <-done:
				env.ClearLine()
				return
			case now := <-t.C:
				if text := line(now); text != "" {
					fmt.Fprintf(safetext.Raw(env.Stderr), "\r\x1b[K%s", safetext.Line(text))
				}
			}
		}
	}()
	return func() {
		close(done)
		<-ended
	}
}

// BytesText words how many of all bytes are done: "12 % of 5.0 GB, 410 MB/s, 11 s left".
func BytesText(done, all int64, took time.Duration) string {
	rate := float64(done) / took.Seconds()
	text := fmt.Sprintf("%s, %s/s", Size(uint64(done)), Size(uint64(rate)))
	if all > 0 {
		text = fmt.Sprintf("%.0f %% of %s, %s/s", 100*min(float64(done)/float64(all), 1), Size(uint64(all)), Size(uint64(rate)))
		if left := float64(all-done) / rate; rate > 0 && left >= 0 {
			text += ", " + LeftText(left)
		}
	}
	return text
}

// SimulatedText words how far a simulation is: "12 % of 1h0m0s simulated, 350
// times real time, 9s left". all is 0 for one without end.
func SimulatedText(done, all, took time.Duration) string {
	rate := done.Seconds() / took.Seconds()
	pace := strconv.FormatFloat(rate, 'g', 3, 64)
	if rate >= 100 {
		pace = strconv.FormatFloat(rate, 'f', 0, 64)
	}
	if all == 0 {
		return fmt.Sprintf("%s simulated, %s times real time", done.Round(time.Second), pace)
	}
	text := fmt.Sprintf("%.0f %% of %s simulated, %s times real time", 100*min(done.Seconds()/all.Seconds(), 1), all, pace)
	if left := (all - done).Seconds() / rate; rate > 0 && left >= 0 {
		text += ", " + LeftText(left)
	}
	return text
}

// LeftText words how many seconds are left, as far as anyone can know.
func LeftText(seconds float64) string {
	return time.Duration(min(seconds, 1e9)*float64(time.Second)).Round(time.Second).String() + " left"
}

// ClearLine clears the line of progress on a terminal.
func (env *Env) ClearLine() {
	if env.Terminal(env.Stderr) {
		fmt.Fprint(safetext.Raw(env.Stderr), "\r\x1b[K")
	}
}

// Size words a number of bytes.
func Size(n uint64) string {
	units := []string{"B", "kB", "MB", "GB", "TB"}
	v, i := float64(n), 0
	for v >= 1000 && i < len(units)-1 {
		v, i = v/1000, i+1
	}
	if i == 0 || v >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64) + units[i]
	}
	return strconv.FormatFloat(v, 'f', 1, 64) + units[i]
}
