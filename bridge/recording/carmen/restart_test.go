package carmen

import "testing"

func TestOdometryAloneShowsARestart(t *testing.T) {
	for name, c := range map[string][2]string{
		"two runs":        {odom(1, 1) + odom(2, 6) + odom(3, 1) + odom(4, 1.1), "x=1@1 x=2@6 x=3@1 x=4@1.1"},
		"a late start":    {odom(1, 900) + odom(2, 906) + odom(3, 900) + odom(4, 901), "x=1@900 x=2@906 x=3@900 x=4@901"},
		"one wrong stamp": {odom(1, 1) + odom(2, 6) + odom(3, 0) + odom(4, 6.2), "x=1@1 x=2@6 x=3@6 x=4@6.2"},
		"a wrong last":    {odom(1, 1) + odom(2, 6) + odom(3, 0), "x=1@1 x=2@6 x=3@6"},
	} {
		if got := transcript(t, c[0]); got != c[1] {
			t.Errorf("%s: got %s, want %s", name, got, c[1])
		}
	}
}
