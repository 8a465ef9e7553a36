package listing

import (
	"testing"

	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

func TestReplayState(t *testing.T) {
	ended := Robot{Robot: robots.Robot{Replay: protocol.ReplayEnded}}
	playing := Robot{Robot: robots.Robot{Replay: protocol.ReplayPlaying}}
	live := Robot{Robot: robots.Robot{Devices: make([]robots.Device, 1)}}
	for name, c := range map[string]struct {
		robots    []Robot
		isPartial bool
		want      string
	}{
		"no robot":              {want: protocol.ReplayNone},
		"no device":             {robots: []Robot{{}}, want: protocol.ReplayNone},
		"only a silent broker":  {isPartial: true, want: protocol.ReplayNone},
		"all ended":             {robots: []Robot{ended, ended, {}}, want: protocol.ReplayEnded},
		"one playing":           {robots: []Robot{playing, ended}, want: protocol.ReplayPlaying},
		"one live":              {robots: []Robot{ended, live}, isPartial: true, want: protocol.ReplayLive},
		"a silent broker":       {robots: []Robot{ended}, isPartial: true, want: protocol.ReplayPlaying},
		"an unreachable broker": {robots: []Robot{ended, {Unreachable: true}}, want: protocol.ReplayPlaying},
		"a refused namesake":    {robots: []Robot{ended, {Robot: live.Robot, Refused: true}}, want: protocol.ReplayEnded},
	} {
		if got, _ := replayState(c.robots, c.isPartial); got != c.want {
			t.Errorf("%s: got %s, expected %s", name, got, c.want)
		}
	}
}
