package mutanttest

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// sample is a random choice of mutants.
type sample struct {
	oneIn int
	seed  uint64
}

func parseSample(text string) (sample, error) {
	var s sample
	_, err := fmt.Sscanf(text+"\n", "%d,%d\n", &s.oneIn, &s.seed)
	if err != nil || s.oneIn < 1 {
		return sample{}, fmt.Errorf("CALLBOARD_MUTANT_SAMPLE is %q; expected ONE_IN,SEED, such as 40,7", text)
	}
	return s, nil
}

// draw gives each mutant the same chance, however long its list is. It leaves out those that
// are known to survive, because each would run every schedule to its end.
func (s sample) draw(mutants []Mutant) (drawn []Mutant) {
	candidates := slices.DeleteFunc(slices.Clone(mutants), func(m Mutant) bool { return m.Survives != "" })
	random := rand.New(rand.NewPCG(s.seed, uint64(len(mutants))))
	order := random.Perm(len(candidates))
	for i := random.IntN(s.oneIn); i < len(order); i += s.oneIn {
		drawn = append(drawn, candidates[order[i]])
	}
	return drawn
}
