package robots

import (
	"encoding/json"

	"callboard/subscribe/input"
)

func saveStreams(r *robot) any {
	if !r.recordsFaults() {
		return nil
	}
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
