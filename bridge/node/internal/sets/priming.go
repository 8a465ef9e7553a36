package sets

import (
	"context"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/subscriptions"
)

// A new version of the matcher makes each session test its initial subscriptions before the next
// reading. That work is bounded here. The next version waits until the broker's goroutine has taken
// the results, so that live readings come in between.

// maxInitialReadings is how many notifications the latest readings may cause at once.
const maxInitialReadings = 500

// maxInitialTests returns how many pairs of a subscription and a robot are primed at once. 10,000 take about
// 60 ms of CPU time. A larger fleet gets more, because each version costs a client one notification for each robot.
func maxInitialTests(fleet int) int { return max(10_000, 100*fleet) }

// primedTogether returns how many of the first changes stay within both bounds, and at least one.
// Each key gets a robot's reading once, however many of its subscriptions match.
func primedTogether(changes []*install, fleet int) int {
	readings := map[api.Handle]int{} // by key
	totalReadings := 0
	totalTests := 0
	for n, in := range changes {
		tests := robots.CountPrimed(initialPrograms(changes[n:n+1]), fleet)
		more := min(tests, fleet-readings[in.Handle])
		if more > 0 {
			readings[in.Handle] += more
		}
		totalReadings += more
		totalTests += tests
		hasTooManyReadings := len(readings) > 1 && totalReadings > maxInitialReadings
		if n > 0 && (hasTooManyReadings || totalTests > maxInitialTests(fleet)) {
			return n
		}
	}
	return len(changes)
}

// installInParts installs what primedTogether has chosen. It returns false if ctx has ended.
func (i *installer) installInParts(ctx context.Context, some []*install) bool {
	if len(some) > 1 || some[0].restored { // no reading is tested until all is restored
		return i.install(ctx, some)
	}
	for _, part := range divide(some[0], i.sets, i.robots.Len()) {
		if !i.install(ctx, []*install{part}) {
			return false
		}
	}
	return true
}

// divide returns a change in parts that stay within maxInitialTests. Only new initial subscriptions
// are put off: they begin with the latest readings in any case. The overlay holds the key's matches
// until the last part is installed, so the client sees one change.
func divide(in *install, sets subscriptions.Sets, fleet int) []*install {
	newPart := func() *install {
		return &install{Change: subscriptions.Change{Install: &api.Install{Handle: in.Handle, Owner: in.Owner, Set: in.Set}}, partial: true}
	}
	first := newPart()
	first.Whole = in.Whole
	first.Drop = in.Drop
	parts := []*install{first}
	tests := 0 // of the last part
	for n, program := range in.Programs {
		part := first
		if program != nil && program.Initial() && sets.Find(in.Handle, in.Put[n].ID) == nil {
			more := robots.CountPrimed(in.Programs[n:n+1], fleet)
			if tests+more > maxInitialTests(fleet) {
				parts = append(parts, newPart())
				tests = 0
			}
			tests += more
			part = parts[len(parts)-1]
		}
		part.Put = append(part.Put, in.Put[n])
		part.Programs = append(part.Programs, program)
	}
	if len(parts) == 1 {
		return []*install{in}
	}
	last := parts[len(parts)-1]
	last.Count = in.Count
	last.partial = false
	return parts
}
