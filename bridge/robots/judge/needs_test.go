package judge

import (
	"testing"

	"callboard/subscribe/input"
)

func TestOnlyEqualNeedsShareACheck(t *testing.T) {
	needs := []input.Need{{}, {Timeout: 1}, {Timeout: 1, Prompt: true}}
	var first check
	byNeed := map[input.Need]*check{}
	for _, need := range needs {
		byNeed[need] = first.forNeed(need)
	}
	for _, asked := range needs {
		for need, c := range byNeed {
			if isShared := first.forNeed(asked) == c; isShared != (asked == need) {
				t.Errorf("%+v shares the check of %+v: %v", asked, need, isShared)
			}
		}
	}
}
