package experiment

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

const (
	maxSeeds = 1_000_000
	// MaxVariants bounds the worlds of a sweep, which are all in memory.
	MaxVariants = maxCombinations
)

// SeededFiles is shared by the variants that differ only in their ${CALLBOARD_SEED}.
type SeededFiles struct {
	Variants map[uint64]*Variant // by seed
	// Texts stand for the files in the checksum of the experiment, which no list of seeds may change.
	Texts [][]byte
}

func (v *Variant) forSeed(seed uint64) *Variant {
	if v.Seeded == nil {
		return v
	}
	return v.Seeded.Variants[seed]
}

// checksum takes the files that the variant's recordings store.
func (v *Variant) checksum(stored *recording.World) []byte {
	if v.Seeded == nil {
		return sumFiles(stored)
	}
	common := slices.DeleteFunc(slices.Clone(stored.Files), func(f recording.WorldFile) bool { return f.Name != recording.ScenarioFile })
	for _, text := range v.Seeded.Texts {
		common = append(common, recording.WorldFile{Data: text})
	}
	return sumFiles(&recording.World{Files: common})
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
