package backlog

import (
	"slices"
	"testing"
	"time"
)

func TestSocketGivesTheAgeOfItsOldestByte(t *testing.T) {
	const perPeriod = 1000 // bytes
	for name, c := range map[string]struct {
		read func(sample uint64) uint64
		want time.Duration // at sample 40
	}{
		"always a little unread": {func(i uint64) uint64 { return i*perPeriod - 1 }, 0},
		"steady backlog":         {func(i uint64) uint64 { return (max(i, 7) - 7) * perPeriod }, 6 * Period},
		"half the rate":          {func(i uint64) uint64 { return i * perPeriod / 2 }, 19 * Period},
		"nothing read":           {func(uint64) uint64 { return 0 }, 39 * Period},
	} {
		var s Socket
		var got time.Duration
		for i := uint64(1); i <= 40; i++ {
			got = s.Sample(time.Duration(i)*Period, c.read(i), i*perPeriod-c.read(i))
		}
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestLostConnectionLeavesNoBacklog(t *testing.T) {
	var s Socket
	s.Sample(0, 0, 5000)
	s.Sample(Period, 0, 0)
	if got := s.Sample(time.Minute, 10, 10); got != 0 {
		t.Errorf("a new connection has waited %v", got)
	}
}

func TestFullSocketTakesNoMoreMemory(t *testing.T) {
	var s Socket
	for i := range 1000 {
		s.Sample(time.Duration(i)*Period, 10, 5000)
	}
	if len(s.arrivals) != 1 {
		t.Errorf("%d arrivals are kept", len(s.arrivals))
	}
}

func TestMeterReportsGrowthAndRecoveryOnce(t *testing.T) {
	var m Meter
	var now time.Duration
	take := func(waits ...float64) (changes []Change) {
		for _, wait := range waits {
			now += Period
			if change := m.Take(now, time.Duration(wait*float64(time.Second))); change != None {
				changes = append(changes, change)
			}
		}
		return changes
	}
	expect := func(got, want []Change, status *Status) {
		t.Helper()
		has := m.Status(now)
		if !slices.Equal(got, want) || (has == nil) != (status == nil) || has != nil && *has != *status {
			t.Errorf("%v and %+v, want %v and %+v", got, has, want, status)
		}
	}
	expect(take(0, 0.5, 0), nil, nil)
	expect(take(1, 1.5, 0, 2, 3, 2.5), []Change{FellBehind, FellBehind}, &Status{Seconds: 2.5, Worst: 3})
	expect(take(0, 0, 0, 0, 0.5, 0), []Change{CaughtUp}, &Status{Worst: 3, CaughtUp: 3})
	expect(take(1), []Change{FellBehind}, &Status{Seconds: 1, Worst: 1})
	now += memoryTime
	expect(take(0), []Change{CaughtUp}, nil)
}

func TestARequestShowsTheWaitBeyondAFilledSocket(t *testing.T) {
	const askedAt, perPeriod = 2 * Period, 1 << 20
	for unread, want := range map[uint64]time.Duration{100_000: 8 * Period, 100: 0} {
		var s Socket
		for i := range uint64(11) {
			s.Sample(time.Duration(i)*Period, i*perPeriod, unread)
		}
		if got := s.WaitOfRequest(10*Period, askedAt); got != want {
			t.Errorf("with %d unread bytes: %v, want %v", unread, got, want)
		}
	}
}
