package fairness

import (
	"time"

	"callboard/subscribe"
)

const (
	// UsageInterval is the time between two samples of a Usage.
	UsageInterval = 100 * time.Millisecond
	// LongWait is the shortest wait for a CPU that shows a shortage.
	LongWait = sharedTolerance

	shortageSamples = 3                      // with long waits; one stall gives fewer
	shortageEnd     = 500 * time.Millisecond // without a long wait
	shortageMemory  = 2 * time.Second        // after which the count begins again, so that a new client stands out
	backlogTime     = time.Second            // after a stall or a skip, in which long waits are nobody's fault
	majorShare      = 5                      // a client causes a shortage if it takes one part in so many of the CPU time
)

// Usage says what the process has got of the CPUs since it started.
type Usage struct {
	CPUTime   time.Duration // 0: the system does not report it
	LongWaits uint64        // how often a goroutine has waited LongWait for a CPU
}

// shortage is a time in which goroutines keep waiting long for a CPU. The zero value is none.
type shortage struct {
	samples  int // with long waits
	beganAt  time.Duration
	waitedAt time.Duration
	used     time.Duration                   // by the process, between the first sample and the last
	work     map[subscribe.Key]time.Duration // of each client, since the first sample
}

func (s *shortage) charge(payers []subscribe.Key, work time.Duration) {
	if s.samples == 0 {
		return
	}
	for _, key := range payers {
		s.work[key] += work / time.Duration(len(payers))
	}
}

// culprit returns the costliest client, if it causes the shortage alone, or all clients take two thirds of the CPU time.
func (s *shortage) culprit() (key subscribe.Key, found bool) {
	if s.samples < shortageSamples || s.used == 0 {
		return 0, false
	}
	var most, total time.Duration
	for k, work := range s.work {
		total += work
		if work > most || work == most && k > key {
			key = k
			most = work
		}
	}
	isCause := most >= s.used/majorShare || total >= s.used*2/3
	return key, isCause && most >= shortageMemory/lateShare
}

// Sample takes the process's usage, once in UsageInterval while work is charged. It reports whether a client is skipped for it.
func (p *Policy) Sample(now time.Duration, usage Usage, audience Audience) (Skip, bool) {
	used := usage.CPUTime - p.usage.CPUTime
	hasWaited := usage.LongWaits > p.usage.LongWaits
	p.usage = usage

	s := &p.shortage
	hasEnded := !hasWaited && now-s.waitedAt > shortageEnd
	if hasEnded || now-s.beganAt > shortageMemory {
		*s = shortage{}
	}
	if s.samples > 0 {
		s.used += used
	}
	if !hasWaited {
		return Skip{}, false
	}
	if s.samples == 0 {
		s.beganAt = now
		s.work = map[subscribe.Key]time.Duration{}
	}
	s.samples++
	s.waitedAt = now

	key, found := s.culprit()
	isExcused := now-p.excusedAt < backlogTime && p.penalties[key] == nil
	isCheap := s.work[key] < (now-s.beganAt)/lateShare
	if !found || isCheap || isExcused || !audience.Anywhere {
		return Skip{}, false
	}
	return p.skip(key, now), true
}
