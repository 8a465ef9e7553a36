package view

// Sight is what a robot supplies to conditions at present.
type Sight struct {
	Devices  []Source `json:"devices,omitempty"`  // those that can give readings
	Unplaced bool     `json:"unplaced,omitempty"` // its base reports, but its pose is not known yet
}

// Source is a device of a Sight.
type Source struct {
	Interface string `json:"interface"`        // such as "ranger"
	Name      string `json:"name"`             // such as "ranger:0"
	Kind      string `json:"kind"`             // as conditions name it, such as "laser"
	Read      bool   `json:"read,omitempty"`   // it has given a reading
	Silent    bool   `json:"silent,omitempty"` // it has stopped sending
}

// Sight returns what the robot supplies.
func (r *Robot) Sight() (s Sight) {
	for _, v := range r.sorted {
		if v.usable {
			s.Devices = append(s.Devices, Source{v.interf, v.name, v.kind.String(), v.latest != nil, v.dev.Annotation.Silent})
		}
	}
	if r.Positions() > 0 {
		p, _ := r.byKind[KindPosition][r.base].latest.(*Position)
		s.Unplaced = p != nil && p.pending
	}
	return s
}

// Changes counts the events that may have changed Sight.
func (r *Robot) Changes() uint64 { return r.changes }

// noteSight counts a device's first reading, and one that finds or loses the pose.
func (r *Robot) noteSight(v *device) {
	if v.previous == nil || v.kind == KindPosition && v.latest.(*Position).pending != v.previous.(*Position).pending {
		r.changes++
	}
}
