package config

import (
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"4096": 4096, "2GB": 2_000_000_000, "1.5GiB": 3 << 29, "512 MiB": 512 << 20, "8g": 8_000_000_000, "1b": 1,
	} {
		if got, err := ParseSize(text); err != nil || got != want {
			t.Errorf("%q: %d, %v; expected %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "GB", "0", "-1GB", "2 cows", "NaN", "1e300", "2GB2"} {
		if got, err := ParseSize(text); err == nil {
			t.Errorf("%q was taken as %d", text, got)
		}
	}
}

func TestMachineMemory(t *testing.T) {
	unlimited := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	machine := memlimit.Limit(16 << 30)
	for name, c := range map[string]struct {
		system, group memlimit.Provider
		want          int64
	}{
		"lower limit":  {machine, memlimit.Limit(1 << 30), 1 << 30},
		"higher limit": {machine, memlimit.Limit(32 << 30), 16 << 30},
		"no limit":     {machine, unlimited, 16 << 30},
		"unknown":      {unlimited, unlimited, unknownMemory},
	} {
		if got := lowestLimit(c.system, c.group); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestParseRate(t *testing.T) {
	for text, want := range map[string]float64{"200Mbit": 200e6, "1.5 Gbit": 1.5e9, "10kbit": 10e3, "5bit": 5} {
		if got, err := ParseRate(text); err != nil || got != want {
			t.Errorf("%q is %v, %v; expected %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "200", "Mbit", "-5Mbit", "0Mbit", "200MB", "1e30Gbit"} {
		if got, err := ParseRate(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}
