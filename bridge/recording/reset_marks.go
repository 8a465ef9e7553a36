package recording

import "cmp"

// resetMarks has what the marks of a recording say about each epoch.
type resetMarks map[epochOf]resetMark

type resetMark struct {
	isByReset bool   // a reset has opened the epoch
	number    uint32 // its first Annotation.Trial other than 0
}

// take takes the latest epoch of a world.
func (m resetMarks) take(world string, latest worldEpoch) {
	epoch := epochOf{world, latest.number}
	if known := m[epoch]; latest.mark != 0 && known.number == 0 {
		m[epoch] = resetMark{latest.isByReset, latest.mark}
	}
}

// liveNumbers returns the Annotation.Trial of each world in a trial.
func (m resetMarks) liveNumbers(table trialTable, trial int) map[string]uint32 {
	numbers := map[string]uint32{}
	for world, trials := range table {
		for epoch := range trials {
			if trials[epoch] == trial {
				numbers[world] = cmp.Or(numbers[world], m[epochOf{world, epoch}].number)
			}
		}
	}
	return numbers
}
