package robots

import (
	"encoding/json"

	"callboard/subscribe"
)

// SetOwner precedes the installation of a key's subscriptions. It takes a name for their client
// session that is the same at every broker.
func (r *Robots) SetOwner(key subscribe.Key, owner string) { r.keyOwners.Store(key, owner) }

// ForgetOwner follows the end of a key.
func (r *Robots) ForgetOwner(key subscribe.Key) { r.keyOwners.Delete(key) }

// ownerOf returns "" for an unknown key.
func (r *Robots) ownerOf(key subscribe.Key) string {
	stored, _ := r.keyOwners.Load(key)
	owner, _ := stored.(string)
	return owner
}

func saveTimers(r *robot) any {
	if timers := r.matching.Timers(); len(timers) > 0 {
		return timers
	}
	return nil
}

func restoreTimers(r *robot, encoded []byte) error {
	var timers []subscribe.TimerID
	if err := json.Unmarshal(encoded, &timers); err != nil {
		return err
	}
	r.matching.ExpectTimers(timers)
	return nil
}
