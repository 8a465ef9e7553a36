package sendqueue

import (
	"testing"
	"time"
)

// path is a link with an endless queue, whose sender always has more to send.
type path struct {
	rate            func(now time.Duration) float64       // bytes/s
	delay           func(now time.Duration) time.Duration // each way
	readEvery       time.Duration                         // the receiver sleeps in between
	drift           float64                               // of its clock
	carriesCommands bool
}

func constant[T any](value T) func(time.Duration) T { return func(time.Duration) T { return value } }

func switched[T any](before, after T) func(time.Duration) T {
	return func(now time.Duration) T {
		if now < 30*time.Second {
			return before
		}
		return after
	}
}

// run returns the share of the rate that the last 30 s have used, and their longest wait in the queue.
func (p path) run(length time.Duration) (share float64, longestWait time.Duration) {
	type receiptInFlight struct{ arrivedAt, dueAt time.Duration }
	const step = 2 * time.Millisecond
	const roundBytes = 1 << 10
	var receipts []receiptInFlight
	var busyUntil time.Duration
	w := NewWindow()
	for now := time.Duration(0); now < length; now += step {
		for len(receipts) > 0 && receipts[0].dueAt <= now {
			w.Confirm(receipts[0].arrivedAt, now)
			receipts = receipts[1:]
		}
		if p.carriesCommands {
			w.NoteCommand(now)
		}
		for w.Wait(now) == 0 {
			sending := time.Duration(roundBytes / p.rate(now) * float64(time.Second))
			busyUntil = max(busyUntil, now) + sending
			if now >= length-30*time.Second {
				share += sending.Seconds() / 30
				longestWait = max(longestWait, busyUntil-now)
			}
			if !w.NoteWrite(roundBytes, now) {
				continue
			}
			readAt := busyUntil + p.delay(now)
			if p.readEvery > 0 {
				readAt = readAt.Truncate(p.readEvery) + p.readEvery
			}
			onOwnClock := time.Duration(float64(readAt)*(1+p.drift)) + time.Hour
			receipts = append(receipts, receiptInFlight{arrivedAt: onOwnClock, dueAt: readAt + p.delay(now)})
		}
	}
	return share, longestWait
}

func TestWindowFillsTheLinkButNotItsQueue(t *testing.T) {
	const slow, fast = 15e3, 1e6 // bytes/s
	const near, far = 5 * time.Millisecond, 200 * time.Millisecond
	for name, p := range map[string]path{
		"slow":                    {rate: constant(slow), delay: constant(near)},
		"slow and far":            {rate: constant(slow), delay: constant(far)},
		"very slow":               {rate: constant(8e3), delay: constant(near)},
		"fast and far":            {rate: constant(fast), delay: constant(far)},
		"becomes fast":            {rate: switched(slow, fast), delay: constant(far)},
		"becomes slow":            {rate: switched(fast, slow), delay: constant(near)},
		"becomes far":             {rate: constant(fast), delay: switched(near, time.Second)},
		"grows by 305 ms":         {rate: constant(fast), delay: switched(near, 310*time.Millisecond)},
		"grows by 325 ms":         {rate: constant(fast), delay: switched(near, 330*time.Millisecond)},
		"grows by 345 ms":         {rate: constant(fast), delay: switched(near, 350*time.Millisecond)},
		"grows by 395 ms":         {rate: constant(fast), delay: switched(near, 400*time.Millisecond)},
		"slow, and grows":         {rate: constant(slow), delay: switched(near, 350*time.Millisecond)},
		"becomes near":            {rate: constant(slow), delay: switched(time.Second, near)},
		"a receiver that is busy": {rate: constant(fast), delay: constant(near), readEvery: 700 * time.Millisecond},
		"a fast clock":            {rate: constant(slow), delay: constant(far), drift: 200e-6},
		"a slow clock":            {rate: constant(slow), delay: constant(far), drift: -200e-6},
	} {
		share, longestWait := p.run(5 * time.Minute)
		t.Logf("%s: %.2f of the rate, %v in the queue", name, share, longestWait)
		if share < 0.85 || longestWait > time.Second+p.readEvery {
			t.Errorf("%s: the link carries %.2f of its rate, and data waits for %v", name, share, longestWait)
		}
	}
}

func TestCommandsShortenTheQueue(t *testing.T) {
	const slow, fast = 25e3, 1e6 // bytes/s
	const near, far = 5 * time.Millisecond, 100 * time.Millisecond
	for name, p := range map[string]path{
		"slow":            {rate: constant(slow), delay: constant(near)},
		"slow and far":    {rate: constant(slow), delay: constant(far)},
		"fast and far":    {rate: constant(fast), delay: constant(far)},
		"becomes fast":    {rate: switched(slow, fast), delay: constant(far)},
		"becomes slow":    {rate: switched(fast, slow), delay: constant(near)},
		"becomes far":     {rate: constant(fast), delay: switched(near, time.Second)},
		"grows by 150 ms": {rate: constant(fast), delay: switched(near, 155*time.Millisecond)},
	} {
		p.carriesCommands = true
		share, longestWait := p.run(5 * time.Minute)
		t.Logf("%s: %.2f of the rate, %v in the queue", name, share, longestWait)
		if share < 0.85 || longestWait > 250*time.Millisecond {
			t.Errorf("%s: the link carries %.2f of its rate, and data waits for %v", name, share, longestWait)
		}
	}
}

func TestReceiptWithoutAMark(t *testing.T) {
	if NewWindow().Confirm(0, 0) {
		t.Error("it was taken")
	}
}
