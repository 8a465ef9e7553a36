package subscribe

import (
	"callboard/player/input"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// silentInputs returns the names of a live robot's inputs whose last readings an explanation must not use.
// The matcher tests each device of a kind by itself, so while one of them sends, only the explained device counts.
func silentInputs(robot *view.Robot, explained string) map[string]bool {
	record := robot.Inputs()
	if !record.Live {
		return nil
	}
	isSilent := func(in *input.Input) bool { return health.PresentFault(record, in) == input.Silent }
	var sending view.Kinds
	for in, kind := range robot.InputKinds {
		if !isSilent(in) {
			sending |= kind.Set()
		}
	}
	names := map[string]bool{}
	for in, kind := range robot.InputKinds {
		names[in.Name] = isSilent(in) && (in.Name == explained || !sending.Has(kind.Set()))
	}
	return names
}
