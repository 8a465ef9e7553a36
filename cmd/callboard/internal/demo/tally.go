package demo

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/sorting"
)

const (
	recentRoams = 20     // hand-overs listed in Stats
	maxDelays   = 10_000 // hand-overs used for percentiles
)

// tally counts the notifications that clients receive. It checks sequence numbers and also the
// evenly spaced reading times, which reveal faults that the numbers would hide.
type tally struct {
	mu        sync.Mutex
	began     time.Time
	interval  float64           // s between readings of one device
	sequences map[string]uint64 // last number, by program and source
	times     map[string]float64
	spared    map[string]uint64 // readings reported lost before they reached a broker, by robot
	totals    Totals
	delays    []time.Duration // a ring
	next      int
	recent    []Handover // newest first
	guides    map[string]string
}

// Totals holds the counts of all clients together.
type Totals struct {
	Programs  int    `json:"programs"`
	Delivered uint64 `json:"delivered"`
	Lost      uint64 `json:"lost"`
	Doubled   uint64 `json:"doubled"`
	Missed    uint64 `json:"missed"` // readings that no broker ever had; not lost by the network
	Roams     uint64 `json:"roams"`  // hand-overs
	Stayed    uint64 `json:"stayed"` // moves that another broker refused
	Commands  uint64 `json:"commands"`
	Failed    uint64 `json:"failed"` // commands without an answer in time
}

// Handover describes a client's move between brokers.
type Handover struct {
	Program string  `json:"program"`
	From    string  `json:"from"`
	To      string  `json:"to"`
	Took    float64 `json:"took"` // seconds until the new broker accepted, or the first notification's delay if longer
	Time    float64 `json:"time"` // s, Unix
}

// Stats is a snapshot of the counts, for the web UI and the terminal.
type Stats struct {
	Totals
	Seconds float64           `json:"seconds"` // since the start
	P50     float64           `json:"p50"`     // hand-over time, in seconds
	P99     float64           `json:"p99"`
	Recent  []Handover        `json:"recent"`
	Guides  map[string]string `json:"guides"` // robots by the clients that guide them
}

func newTally(interval time.Duration) *tally {
	return &tally{
		began: time.Now(), interval: interval.Seconds(),
		sequences: map[string]uint64{}, times: map[string]float64{}, spared: map[string]uint64{}, guides: map[string]string{},
	}
}

// notified counts a client's notification. If regular is set, one is expected for every
// reading of the device.
func (t *tally) notified(program string, n *callboard.Notification, regular bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.totals.Delivered++
	key := program + " " + n.Source
	last := t.sequences[key]
	switch {
	case n.Seq <= last:
		t.totals.Doubled++
		return
	case n.Seq != last+1+n.Skipped:
		t.totals.Lost += n.Seq - last - 1 - min(n.Skipped, n.Seq-last-1)
	}
	t.sequences[key] = n.Seq
	if regular {
		t.regular(program+" "+n.Robot+" "+n.Interface, n.Robot, n.Time)
	}
}

// regular checks that a device's readings come at even steps.
func (t *tally) regular(key, robot string, at float64) {
	before, known := t.times[key]
	t.times[key] = at
	if !known {
		return
	}
	steps := math.Round((at - before) / t.interval)
	switch {
	case steps <= 0:
		t.totals.Doubled++
	case steps > 1:
		missing := uint64(steps) - 1
		spared := min(missing, t.spared[robot])
		t.spared[robot] -= spared
		t.totals.Missed += spared
		t.totals.Lost += missing - spared
	}
}

// gap counts the notifications that a broker declares lost.
func (t *tally) gap(program string, g *callboard.Gap) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g.To == nil {
		t.totals.Lost++ // how many is not known
		return
	}
	t.totals.Lost += *g.To - g.From + 1
	t.sequences[program+" "+g.Source] = *g.To
}

// overflow records readings that were lost between a robot and its broker.
func (t *tally) overflow(robot string, lost uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spared[robot] += lost
}

// handedOver counts a hand-over.
func (t *tally) handedOver(r Handover) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.totals.Roams++
	took := time.Duration(r.Took * float64(time.Second))
	if len(t.delays) < maxDelays {
		t.delays = append(t.delays, took)
	} else {
		t.delays[t.next] = took
		t.next = (t.next + 1) % maxDelays
	}
	t.recent = slices.Insert(t.recent, 0, r)
	t.recent = t.recent[:min(len(t.recent), recentRoams)]
}

// guide registers a client that has started.
func (t *tally) guide(client, robot string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.totals.Programs++
	t.guides[client] = robot
}

// add updates the totals under the lock.
func (t *tally) add(f func(*Totals)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(&t.totals)
}

// stats returns the count as it is now.
func (t *tally) stats() Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	sorted := sorting.Sorted(slices.Values(t.delays))
	return Stats{
		Totals: t.totals, Seconds: time.Since(t.began).Seconds(), Recent: append([]Handover{}, t.recent...), Guides: maps.Clone(t.guides),
		P50: percentile(sorted, 0.50).Seconds(), P99: percentile(sorted, 0.99).Seconds(),
	}
}

// percentile returns the nearest-rank percentile for a share between 0 and 1.
func percentile(sorted []time.Duration, share float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[max(0, int(math.Ceil(share*float64(len(sorted))))-1)]
}
