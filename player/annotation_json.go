package player

import (
	"encoding/json"
	"fmt"
	"strings"
)

// annotationJSON is the JSON form of an Annotation.
type annotationJSON struct {
	Simulated  bool      `json:"simulated,omitempty"`
	Silent     bool      `json:"silent,omitempty"`
	Published  bool      `json:"published,omitempty"`
	MinRange   *float64  `json:"min_range,omitempty"`
	Mount      []float64 `json:"mount,omitempty"`
	Base       bool      `json:"base,omitempty"`
	Source     string    `json:"source,omitempty"`
	Pinned     bool      `json:"pinned,omitempty"`
	Pending    bool      `json:"pending,omitempty"`
	Correction []float64 `json:"correction,omitempty"`
	Ordinal    uint32    `json:"ordinal,omitempty"`
	Lag        *float64  `json:"lag,omitempty"`

	Trial         uint32 `json:"trial,omitempty"`
	Resetting     bool   `json:"resetting,omitempty"`
	ReportsResets bool   `json:"reports_resets,omitempty"`

	InvalidFree bool `json:"invalid_free,omitempty"`
	Distinct    bool `json:"distinct,omitempty"`
	Carried     bool `json:"carried,omitempty"`

	Disconnected bool       `json:"disconnected,omitempty"`
	Unreported   Unreported `json:"unreported,omitempty"`
	Unopened     string     `json:"unopened,omitempty"`
	Tilt         []float64  `json:"tilt,omitempty"`
	Topic        *Topic     `json:"topic,omitempty"`

	Declaration
}

// MarshalJSON returns an object with the fields that are set. The mount is
// [x, y, z, roll, pitch, yaw] and the correction [x, y, yaw], in m and rad.
func (a Annotation) MarshalJSON() ([]byte, error) {
	j := annotationJSON{Simulated: a.Simulated, Silent: a.Silent, Published: a.Published, Base: a.Base, Pinned: a.Pinned, Pending: a.Pending, Ordinal: a.Ordinal}
	j.InvalidFree = a.InvalidFree
	j.Trial = a.Trial
	j.Resetting = a.Resetting
	j.ReportsResets = a.ReportsResets
	j.Distinct = a.Distinct
	j.Carried = a.Carried
	j.Disconnected = a.Disconnected
	j.Unreported = a.Unreported
	j.Unopened = a.Unopened
	j.Topic = a.Topic
	j.Declaration = a.Declared
	if t := a.Tilt; a.HasTilt {
		j.Tilt = []float64{t.Z, t.Roll, t.Pitch, t.VZ, t.VRoll, t.VPitch}
	}
	if a.HasMinRange {
		j.MinRange = &a.MinRange
	}
	if a.Replayed {
		j.Lag = &a.Lag
	}
	if m := a.Mount; a.HasMount {
		j.Mount = []float64{m.X, m.Y, m.Z, m.Roll, m.Pitch, m.Yaw}
	}
	if a.Source != SourceOdometry {
		j.Source = a.Source.String()
	}
	if c := a.Correction; c != (Transform{}) {
		j.Correction = []float64{c.X, c.Y, c.Yaw}
	}
	return json.Marshal(j)
}

// UnmarshalJSON reads the form that MarshalJSON writes. It ignores unknown keys.
func (a *Annotation) UnmarshalJSON(text []byte) error {
	var j annotationJSON
	if err := json.Unmarshal(text, &j); err != nil {
		return fmt.Errorf("annotation: %w", err)
	}
	if err := j.Validate(); err != nil {
		return fmt.Errorf("annotation: %w", err)
	}
	source, known := ParsePoseSource(j.Source)
	switch {
	case j.Source != "" && !known:
		return fmt.Errorf("annotation: source is %q, expected one of %s", j.Source, strings.Join(sourceNames, ", "))
	case j.Mount != nil && len(j.Mount) != 6:
		return fmt.Errorf("annotation: mount has %d numbers, expected [x, y, z, roll, pitch, yaw]", len(j.Mount))
	case j.Tilt != nil && len(j.Tilt) != 6:
		return fmt.Errorf("annotation: tilt has %d numbers, expected [z, roll, pitch, vz, vroll, vpitch]", len(j.Tilt))
	case j.Correction != nil && len(j.Correction) != 3:
		return fmt.Errorf("annotation: correction has %d numbers, expected [x, y, yaw]", len(j.Correction))
	}
	*a = Annotation{Simulated: j.Simulated, Silent: j.Silent, Published: j.Published, Base: j.Base, Source: source, Pinned: j.Pinned, Pending: j.Pending, Ordinal: j.Ordinal}
	a.InvalidFree = j.InvalidFree
	a.Trial = j.Trial
	a.Resetting = j.Resetting
	a.ReportsResets = j.ReportsResets
	a.Distinct = j.Distinct
	a.Carried = j.Carried
	a.Disconnected = j.Disconnected
	a.Unreported = j.Unreported
	a.Unopened = j.Unopened
	a.Topic = j.Topic
	a.Declared = j.Declaration
	if t := j.Tilt; t != nil {
		a.HasTilt = true
		a.Tilt = Tilt{t[0], t[1], t[2], t[3], t[4], t[5]}
	}
	if j.MinRange != nil {
		a.HasMinRange, a.MinRange = true, *j.MinRange
	}
	if j.Lag != nil {
		a.Replayed, a.Lag = true, *j.Lag
	}
	if m := j.Mount; m != nil {
		a.HasMount, a.Mount = true, Pose{m[0], m[1], m[2], m[3], m[4], m[5]}
	}
	if c := j.Correction; c != nil {
		a.Correction = Transform{c[0], c[1], c[2]}
	}
	return nil
}
