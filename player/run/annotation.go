package run

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"callboard/player"
)

// annotation is a player.Annotation as events store it.
type annotation struct {
	Simulated   bool     `json:"simulated,omitempty"`
	Silent      bool     `json:"silent,omitempty"`
	HasMinRange bool     `json:"has_min_range,omitempty"`
	MinRange    number   `json:"min_range"`
	HasMount    bool     `json:"has_mount,omitempty"`
	Mount       []number `json:"mount"` // x y z roll pitch yaw
	Base        bool     `json:"base,omitempty"`
	Source      string   `json:"source"`
	Pinned      bool     `json:"pinned,omitempty"`
	Pending     bool     `json:"pending,omitempty"`
	Correction  []number `json:"correction"` // x y yaw
}

func annotationOf(a player.Annotation) *annotation {
	if a == (player.Annotation{}) {
		return nil
	}
	return &annotation{
		Simulated: a.Simulated, Silent: a.Silent,
		HasMinRange: a.HasMinRange, MinRange: number(a.MinRange), HasMount: a.HasMount, Mount: poseNumbers(a.Mount),
		Base: a.Base, Source: a.Source.String(), Pinned: a.Pinned, Pending: a.Pending,
		Correction: []number{number(a.Correction.X), number(a.Correction.Y), number(a.Correction.Yaw)},
	}
}

func (a *annotation) known() (out player.Annotation, err error) {
	if a == nil {
		return out, nil
	}
	mount, err := poseOf(a.Mount)
	if err != nil {
		return out, err
	}
	c := a.Correction
	if len(c) != 3 {
		return out, fmt.Errorf("a correction has %d numbers, expected 3", len(c))
	}
	for _, n := range slices.Concat(a.Mount, c, []number{a.MinRange}) {
		if math.IsNaN(float64(n)) || math.IsInf(float64(n), 0) {
			return out, errors.New("an annotation has a number that is not finite")
		}
	}
	source, ok := player.ParsePoseSource(a.Source)
	if !ok {
		return out, fmt.Errorf("unknown pose source %q", a.Source)
	}
	return player.Annotation{
		Simulated: a.Simulated, Silent: a.Silent,
		HasMinRange: a.HasMinRange, MinRange: float64(a.MinRange), HasMount: a.HasMount, Mount: mount,
		Base: a.Base, Source: source, Pinned: a.Pinned, Pending: a.Pending,
		Correction: player.Transform{X: float64(c[0]), Y: float64(c[1]), Yaw: float64(c[2])},
	}, nil
}
