package experiment

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/sorting"
)

const (
	maxSeeds = 1_000_000
	// MaxVariants bounds the worlds of a sweep, which are all in memory.
	MaxVariants = maxCombinations
)

func (v *Variant) forSeed(seed uint64) *Variant {
	if v.BySeed == nil {
		return v
	}
	return v.BySeed[seed]
}

// ParseSeeds parses a list such as "1-20,42". It returns the seeds sorted, each once.
func ParseSeeds(text string) ([]uint64, error) {
	var seeds []uint64
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(strings.TrimSpace(part), "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 64)
		last, errLast := strconv.ParseUint(to, 10, 64)
		if errFirst != nil || errLast != nil || last < first {
			return nil, fmt.Errorf("%q is not a seed or an ascending range; expected a list such as 1-20,42", part)
		}
		if last-first >= uint64(maxSeeds-len(seeds)) {
			return nil, fmt.Errorf("expected at most %d seeds", maxSeeds)
		}
		for i := range last - first + 1 {
			seeds = append(seeds, first+i)
		}
	}
	sorting.Sort(seeds)
	return slices.Compact(seeds), nil
}
