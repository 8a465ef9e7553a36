package config

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// sizeUnits are the units that a size may have.
var sizeUnits = map[string]float64{
	"": 1, "b": 1,
	"kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12, "k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12,
	"kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40,
}

// ParseSize reads a number of bytes: "100MB", "1.5GiB", "4096".
func ParseSize(text string) (int64, error) {
	number := strings.TrimRightFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	unit, known := sizeUnits[strings.ToLower(strings.TrimSpace(text[len(number):]))]
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if !known || err != nil || !(n*unit >= 1 && n*unit < 1e18) {
		return 0, errors.New("expected bytes, such as 100MB, 1.5GB or 512KiB")
	}
	return int64(n * unit), nil
}

// rateUnits are the units that a rate must have.
var rateUnits = map[string]float64{"bit": 1, "kbit": 1e3, "mbit": 1e6, "gbit": 1e9}

// ParseRate reads a number of bits per second: "200Mbit", "1.5Gbit".
func ParseRate(text string) (float64, error) {
	number := strings.TrimRightFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	unit, known := rateUnits[strings.ToLower(strings.TrimSpace(text[len(number):]))]
	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if !known || err != nil || !(n*unit > 0 && n*unit < 1e18) {
		return 0, errors.New("expected bits per second, such as 200Mbit or 1Gbit")
	}
	return n * unit, nil
}

// unknownMemory is the memory of a machine that does not say how much it has, in
// bytes.
const unknownMemory = 4 << 30

// machineMemory returns the bytes of memory that this process can use: the machine's,
// or the limit of its control group if that is lower.
var machineMemory = sync.OnceValue(func() int64 { return lowestLimit(memlimit.FromSystem, memlimit.FromCgroup) })

// lowestLimit returns the lowest limit that a provider reports, or unknownMemory.
func lowestLimit(providers ...memlimit.Provider) int64 {
	var limits []uint64
	for _, provider := range providers {
		if limit, err := provider(); err == nil && limit > 0 {
			limits = append(limits, limit)
		}
	}
	if len(limits) == 0 {
		return unknownMemory
	}
	return int64(min(slices.Min(limits), math.MaxInt64))
}
