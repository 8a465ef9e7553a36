package reconcile

import "testing"

// TestUpdateAfterOutage: an update keeps a true state until its first result, unless the robot
// has been away since that state and the source has not confirmed it.
func TestUpdateAfterOutage(t *testing.T) {
	held := State[int]{ID: "a", Robot: "r", Value: true}
	set := func(b *Belief[int]) { Set(b, held) }
	away := func(b *Belief[int]) { SetAway(b, "r", true, false) }
	up := func(b *Belief[int]) { SetAway(b, "r", false, false) }
	silent := func(b *Belief[int]) { SetAway(b, "r laser:0", true, false) }
	confirm := func(b *Belief[int]) { Correct(b, "r", "a", Truth[int]{Up: true, State: &held}) }
	for name, c := range map[string]struct {
		steps []func(*Belief[int])
		ends  bool
	}{
		"no outage":           {[]func(*Belief[int]){set}, false},
		"outage":              {[]func(*Belief[int]){set, away, up}, true},
		"away in the hello":   {[]func(*Belief[int]){away, set, up}, true},
		"true after outage":   {[]func(*Belief[int]){set, away, up, set}, false},
		"confirmed by source": {[]func(*Belief[int]){set, away, up, confirm}, false},
		"silent device":       {[]func(*Belief[int]){set, silent}, false},
	} {
		var b Belief[int]
		for _, step := range c.steps {
			step(&b)
		}
		Repeat(&b, "a")
		if s, due := Correct(&b, "r", "a", Truth[int]{Up: true}); due != c.ends || due && s.Value {
			t.Errorf("%s: a correction to %v is due: %v", name, s.Value, due)
		}
	}
}
