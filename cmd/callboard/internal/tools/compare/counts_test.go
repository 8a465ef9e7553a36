package main

import (
	"strings"
	"testing"
)

func TestStartUpCancelsInCounts(t *testing.T) {
	parse := func(readings, totals string) events {
		all, err := parseEvents("events: readings\nsummary: "+readings+"\nPASS\n", "events: Ir D1mr D1mw \nfn=main\n7 1 1 1\nsummary: "+totals+"\n")
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	short := parse("10", "9000 530 120")
	long := parse("30", "9900 590 160")
	if got := long.minus(short).perReading([]string{"D1mr", "D1mw"}); got != 5 {
		t.Errorf("got %v misses per reading, want 5", got)
	}
}

func TestIncompleteCounts(t *testing.T) {
	for _, report := range []string{"PASS\n", "events: Ir\n", "events: Ir Dr\nsummary: 1\n", "events: Ir\nsummary: x\n"} {
		if got, err := parseEvents(report); err == nil {
			t.Errorf("%q gives %v, want an error", report, got)
		}
	}
}

func TestCountsWithoutValgrind(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	p := pair{ref: build{source: t.TempDir()}}
	if err := counts(t.Context(), p, new(table)); err == nil || !strings.Contains(err.Error(), "apt install valgrind") {
		t.Errorf("got %v, want advice on installing valgrind", err)
	}
}
