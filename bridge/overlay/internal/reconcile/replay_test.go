package reconcile

import "testing"

// TestDoubt: what a client without a belief is sent when its sequence carries a true.
func TestDoubt(t *testing.T) {
	type step = func(*Belief[int])
	held := State[int]{ID: "a", Robot: "r", Value: true, Seq: 1}
	ended := State[int]{ID: "a", Robot: "r"}
	truth := Truth[int]{Up: true, State: &held, Sent: 1, Resumed: 1}
	assume := func(b *Belief[int]) { Correct(b, "r", "a", truth) }
	correct := func(b *Belief[int]) { SetCorrected(b, ended) }
	replay := func(b *Belief[int]) { Accept(b, held, true) }
	suspect := func(b *Belief[int]) { Suspect(b, held) }
	warn := func(b *Belief[int]) { Distrust(b, false) }
	warnOfDrops := func(b *Belief[int]) { Distrust(b, true) }
	for name, c := range map[string]struct {
		before           []step
		news, correction bool
	}{
		"new number after a correction": {[]step{correct}, true, false},
		"replay after a correction":     {[]step{correct, replay}, false, true},
		"suspected":                     {[]step{suspect}, true, false},
		"assumed before a warning":      {[]step{assume, warn}, true, false},
		"sent before a warning":         {[]step{replay, warn}, false, false},
		"sent after a warning":          {[]step{warn, replay}, false, false},
		"dropped before a warning":      {[]step{replay, warnOfDrops}, false, true},
		"dropped after a warning":       {[]step{warnOfDrops, replay}, false, true},
	} {
		b := Belief[int]{OfStates: Assumed}
		for _, do := range c.before {
			do(&b)
		}
		news := Accept(&b, held, false)
		if _, due := Correct(&b, "r", "a", truth); news != c.news || due != c.correction {
			t.Errorf("%s: news is %v and a correction is due: %v", name, news, due)
		}
	}
}
