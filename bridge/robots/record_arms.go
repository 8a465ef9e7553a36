package robots

import (
	"encoding/json"

	"callboard/bridge/drive/motion"
	"callboard/player"
)

// storedArms is the stored form of a motion.ArmMemory.
type storedArms struct {
	Moving   []storedArmPart `json:"moving,omitempty"`
	Stopping []storedArmPart `json:"stopping,omitempty"`
	Gripping []storedArmPart `json:"gripping,omitempty"`
}

type storedArmPart struct {
	Interface uint16 `json:"interface"` // Player's code
	Index     uint16 `json:"index"`
	Joint     int32  `json:"joint"`
}

// armsPart outlasts a change of devices and a simulator's restart, because it can only cause a needless stop.
func armsPart() recordPart { return recordPart{name: "arms", save: saveArms, restore: restoreArms} }

func saveArms(r *robot) any {
	arms := r.pilot.Arms()
	if len(arms.Moving)+len(arms.Stopping)+len(arms.Gripping) == 0 {
		return nil
	}
	return storedArms{Moving: storeArmParts(arms.Moving), Stopping: storeArmParts(arms.Stopping), Gripping: storeArmParts(arms.Gripping)}
}

func restoreArms(r *robot, encoded []byte) error {
	var arms storedArms
	if err := json.Unmarshal(encoded, &arms); err != nil {
		return err
	}
	r.pilot.InheritArms(motion.ArmMemory{Moving: loadArmParts(arms.Moving), Stopping: loadArmParts(arms.Stopping), Gripping: loadArmParts(arms.Gripping)})
	return nil
}

func storeArmParts(parts []motion.ArmPart) (stored []storedArmPart) {
	for _, part := range parts {
		stored = append(stored, storedArmPart{Interface: uint16(part.Device.Interf), Index: part.Device.Index, Joint: part.Joint})
	}
	return stored
}

func loadArmParts(stored []storedArmPart) (parts []motion.ArmPart) {
	for _, part := range stored {
		device := player.Addr{Interf: player.Interface(part.Interface), Index: part.Index}
		parts = append(parts, motion.ArmPart{Device: device, Joint: part.Joint})
	}
	return parts
}

func (r piloted) ArmsChanged() { r.noteRecordChange() }
