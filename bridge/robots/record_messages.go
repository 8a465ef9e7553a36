package robots

import (
	"encoding/json"
	"math"

	"callboard/subscribe/input"
)

// saveLastMessages includes the topics that keep sending only when the session ends, so that they cause no writes.
func saveLastMessages(r *robot) any {
	if !r.recordsFaults() {
		return nil
	}
	now := r.session.now()
	if r.session.isRetired.Load() || r.hasStopped() {
		now = math.Inf(1)
	}
	if messages := r.views()[0].Inputs().LastMessages(now); len(messages) > 0 {
		return messages
	}
	return nil
}

func restoreLastMessages(r *robot, encoded []byte) error {
	var messages map[string]input.LastMessage
	if err := json.Unmarshal(encoded, &messages); err != nil {
		return err
	}
	for _, v := range r.views() {
		v.Inputs().ExpectLastMessages(messages)
	}
	return nil
}
