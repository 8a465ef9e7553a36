package robots

import (
	"encoding/json"
	"maps"

	"callboard/subscribe/input"
)

// saveStreams keeps the guesses that a limit may depend on. They outlast a change of the robot's devices, as its publishers do.
func saveStreams(r *robot) any {
	return streamsWhere(r, func(s input.Stream) bool { return r.recordsFaults() && !s.IsOdometry })
}

// saveOdometry keeps how the robot's bases report, so that a restarted broker does not take a silent one for parked.
func saveOdometry(r *robot) any {
	return streamsWhere(r, func(s input.Stream) bool { return s.IsOdometry })
}

func streamsWhere(r *robot, isKept func(input.Stream) bool) any {
	streams := r.views()[0].Inputs().Streams()
	maps.DeleteFunc(streams, func(_ string, s input.Stream) bool { return !isKept(s) })
	if len(streams) == 0 {
		return nil
	}
	return streams
}

func restoreStreams(r *robot, encoded []byte) error {
	var streams map[string]input.Stream
	if err := json.Unmarshal(encoded, &streams); err != nil {
		return err
	}
	for _, v := range r.views() {
		v.Inputs().ExpectStreams(streams)
	}
	return nil
}
