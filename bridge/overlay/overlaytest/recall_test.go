package overlaytest

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestRecallInParts: an edge that has begun again learns of more states than one answer
// holds, and ends them all when their source broker is cut off.
func TestRecallInParts(t *testing.T) {
	const states = 5
	s := &script{}
	run := func(text string) {
		for line := range strings.SplitSeq(text, ",") {
			s.do(t, nil, strings.Fields(line))
		}
	}
	run("network 2 b2, attach c b1")
	for i := range states {
		run(fmt.Sprintf("changes c near%d 1, settle", i))
		s.reading++
		s.match(1, func(set *testedSet, sub *api.Subscription, reading int) (protocol.Matched, bool) {
			named, matches := set.test(sub, reading)
			named.Values = make([]byte, api.ReplayBytes/2)
			return named, matches
		})
	}
	run("settle, period, kill b1, heal b1 b2, attach c b1, settle, period, period, hear c")
	run("cut b1 b2, period, period, period, period, said")
	if told := strings.Count(s.out.String(), "=false"); told != states {
		t.Errorf("%d of %d states were told to be false:\n%s", told, states, &s.out)
	}
}
