package sets

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
)

// A new version of the matcher makes each session test its initial subscriptions before the next
// reading. That work is bounded here. The next version waits until the broker's goroutine has taken
// the results, so that live readings come in between. One change is never divided: it is one point in
// its key's sequence, and the overlay holds only an inbox of matches until it is installed.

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
