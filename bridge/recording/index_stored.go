package recording

import (
	"encoding/json"
	"errors"
	"slices"

	"callboard/internal/mcap"
	"callboard/player"
)

// indexMetadata names the metadata record of an MCAP file.
const indexMetadata = "callboard.index"

// indexVersion rises with each change of an Index, or of the rules that make it. Any other version is ignored.
const indexVersion = 4

// storedIndex is the Index of one MCAP file, taken alone.
type storedIndex struct {
	Version int       `json:"version"`
	Seal    mcap.Seal `json:"seal"`
	*Index
}

// storedIndex returns nil unless the file has an index that still describes it.
func (f *File) storedIndex() *Index {
	if f.format != MCAP {
		return nil
	}
	summary, _ := f.summary() // a Reader reports the error
	if summary == nil || !summary.Complete() {
		return nil
	}
	stored, _ := readMetadata[storedIndex](f, indexMetadata, "index")
	if stored == nil || stored.Version != indexVersion || stored.Seal.Layout != summary.Layout || !stored.isWhole() {
		return nil
	}
	// Damage can hide a reset, and readers would then give its records to the wrong segments.
	if len(stored.Segments) > 1 && !stored.Seal.IsIntact(f.r) {
		return nil
	}
	x := stored.Index
	x.starts = []restarts{newRestarts(f)}
	x.sessions = []sessions{{}}
	x.Parts[0].File = f
	x.Parts[0].index = x
	x.Parts[0].listSenders()
	for _, s := range x.Segments {
		s.index = x
	}
	return x
}

// isWhole reports whether an index refers only to what it has.
func (s *storedIndex) isWhole() bool {
	if s.Index == nil || len(s.Parts) != 1 || s.Parts[0] == nil || len(s.Segments) == 0 || slices.Contains(s.Segments, nil) {
		return false
	}
	isUnknownSegment := func(number int) bool { return number < 0 || number >= len(s.Segments) }
	for _, numbers := range s.Epochs {
		if slices.ContainsFunc(numbers, isUnknownSegment) {
			return false
		}
	}
	isUnknownPart := func(part *SegmentPart) bool { return part == nil || part.Number != 0 }
	for _, segment := range s.Segments {
		if slices.ContainsFunc(segment.Parts, isUnknownPart) {
			return false
		}
	}
	return s.Segments[len(s.Segments)-1].Kind == Attempt
}

// storedRobot is a Robot in JSON. MCAP has no Answers.
type storedRobot struct {
	Name    string   `json:"name"`
	World   string   `json:"world"`
	Player  string   `json:"player,omitzero"`
	Devices []device `json:"devices"`
	Begun   []device `json:"begun,omitzero"` // nil: Devices
	Sent    []Sent   `json:"sent"`
}

// MarshalJSON implements json.Marshaler.
func (r Robot) MarshalJSON() ([]byte, error) {
	stored := storedRobot{Name: r.Name, World: r.World, Player: r.Player, Devices: describeAll(r.Devices), Sent: r.Sent}
	if !slices.Equal(r.Begun, r.Devices) {
		stored.Begun = describeAll(r.Begun)
	}
	isElsewhere := func(d *player.Device) bool { return d.World != r.World }
	if slices.ContainsFunc(slices.Concat(r.Devices, r.Begun), isElsewhere) {
		return nil, errors.New("the robot has changed its world")
	}
	return json.Marshal(stored)
}

func describeAll(devices []*player.Device) []device {
	all := []device{}
	for _, d := range devices {
		all = append(all, describe(d))
	}
	return all
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Robot) UnmarshalJSON(text []byte) (err error) {
	var stored storedRobot
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	*r = Robot{Name: stored.Name, World: stored.World, Player: stored.Player, Sent: stored.Sent}
	if r.Devices, err = r.knownDevices(stored.Devices); err != nil || stored.Begun == nil {
		r.Begun = r.Devices
		return err
	}
	r.Begun, err = r.knownDevices(stored.Begun)
	return err
}

func (r *Robot) knownDevices(described []device) (all []*player.Device, err error) {
	for i := range described {
		d, err := described[i].known(r.Name, r.World)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}
