package robots

import (
	"encoding/json"

	"callboard/subscribe/input"
)

// saveStreams keeps the streams that a limit may depend on. They outlast a change of the robot's devices, as its publishers do.
func saveStreams(r *robot) any {
	if !r.recordsFaults() {
		return nil
	}
	return knownStreams(r)
}

// saveDeviceStreams keeps those of any other robot, so that `for` does not count a silence just after a restart.
func saveDeviceStreams(r *robot) any {
	if r.recordsFaults() {
		return nil
	}
	return knownStreams(r)
}

func knownStreams(r *robot) any {
	if streams := r.views()[0].Inputs().Streams(); len(streams) > 0 {
		return streams
	}
	return nil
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
