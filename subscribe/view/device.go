package view

import (
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
)

// Reason says why a message gave no reading.
type Reason uint8

// Why a message gave no reading.
const (
	NoView      Reason = iota // conditions do not know this interface, or this kind of message
	NoGeometry                // the device's geometry is not known yet
	NoConfig                  // the ranger's configuration is not known yet
	StandsAside               // a laser or sonar mirrors this ranger, and counts instead
	PartOfScan                // completed, or came too late to complete, a scan that is a reading
	BadPayload                // the payload is not what the device's interface has
	NumReasons  = iota
)

var reasonNames = [NumReasons]string{"no_view", "no_geometry", "no_configuration", "stands_aside", "part_of_scan", "bad_payload"}

// String returns the reason's name, for metrics.
func (r Reason) String() string { return reasonNames[r] }

// device is what a Robot knows of one of its devices.
type device struct {
	dev    *player.Device
	interf string // its interface's name
	name   string // its address
	kind   Kind
	usable bool   // it has readings of its kind
	reason Reason // why not
	geom   *player.Geometry
	config *player.RangerConfig
	scan   scan
	time   float64 // s, of its latest reading
	slip   float64 // s; see Arrival.Slip

	trial           uint32 // of its latest reading
	isBetweenTrials bool   // likewise

	input   *input.Input // nil in a Delay
	arrived float64      // s, of the reading in the spare view

	// Derived from all of the above by resolve.
	minRange float64 // m
	axes     axes
	plane    scanPlane
	elements []player.Pose // of a ring; each yaw is a bearing in the robot's axes
	bearings []float64     // rad, the yaws of elements
	field    sector        // of view, of a ring

	aperture aperture // of its scans

	localization *localization // of a position device; nil until the robot has a localize device
	schema       *topicSchema  // of a topic

	components *components // of a diagnostics topic

	// messages are those that what is in the spare view, or the latest, came of,
	// as Player sends them; kept if anybody wants them.
	messages []byte

	// Three views go round: two stand, one is filled.
	latest, previous, spare View
}

// learn takes what d tells; what is known already stays.
func (v *device) learn(d *player.Device) {
	v.dev = d
	if v.input != nil {
		v.input.Declared = d.Annotation.Declared
	}
	v.learnTopic(d.Annotation.Topic)
	if d.Geometry != nil {
		v.geom = d.Geometry
	}
	if d.Config != nil {
		v.config = d.Config
	}
}

// resolve derives how the device's ranges are read. robot lists all devices, or
// their rangeSources unless it is a ranger.
func (v *device) resolve(robot []*player.Device) {
	d := *v.dev
	d.Geometry, d.Config = v.geom, v.config
	d.Annotation = d.Resolved(robot)
	v.minRange, v.elements = d.MinRange(), d.ElementMounts()
	if v.kind == KindSonar {
		v.minRange = d.RingLimits().Min
	}
	v.axes.yaw, v.axes.upsideDown = d.Mount().Heading()
	v.plane = newScanPlane(d.Mount())
	v.bearings = make([]float64, len(v.elements))
	for i, e := range v.elements {
		v.elements[i].Yaw, _ = e.Heading()
		v.bearings[i] = v.elements[i].Yaw
	}
	v.field = ringField(v.bearings)
}

// isUnmounted reports whether the device's mount is unknown.
func (v *device) isUnmounted() bool {
	a := &v.dev.Annotation
	return a.Unreported&player.UnreportedMount != 0 && !a.HasMount
}

// corrects reports whether d differs from what is known by its correction and tilt at most.
func (v *device) corrects(d *player.Device) bool {
	known := *v.dev
	known.Annotation.Correction = d.Annotation.Correction
	known.Annotation.Tilt = d.Annotation.Tilt
	return known == *d
}

// role says what the device stands for on its robot.
func (v *device) role(mirrors *mirrors) (k Kind, usable bool, why Reason) {
	switch v.dev.Interf {
	case player.InterfaceLaser:
		return KindLaser, true, 0
	case player.InterfaceSonar:
		return KindSonar, v.geom != nil, NoGeometry
	case player.InterfaceTopic: // it has no description while it is closed
		return KindTopic, v.dev.Annotation.Topic != nil, NoView
	case player.InterfaceRanger:
	default:
		k, usable = singleKinds[v.dev.Interf]
		return k, usable, NoView
	}
	if v.geom == nil || len(v.geom.Elements) == 0 {
		return 0, false, NoGeometry
	}
	k = KindLaser
	if len(v.geom.Elements) > 1 {
		k = KindSonar
	}
	if mirrors.hides(v.name, k) {
		return k, false, StandsAside
	}
	return k, v.config != nil, NoConfig
}

// assign assigns the device a role; what it derived in another one is forgotten.
func (v *device) assign(k Kind, usable bool, why Reason) {
	if v.usable && (!usable || k != v.kind) {
		v.forget()
	}
	v.kind, v.usable, v.reason = k, usable, why
	if usable && v.spare == nil {
		v.spare = kindTable[k].make()
	}
}

// forget takes all readings of the device away.
func (v *device) forget() {
	v.latest, v.previous, v.spare = nil, nil, nil
	v.scan = scan{}
	v.time = 0
	v.slip = 0
	v.messages = nil
	v.components = nil
	v.input.Forget()
}

// keep keeps a message of a reading, behind those before it of the same one. What
// a ranger's messages do not tell, its configuration, stands before the first.
func (v *device) keep(m player.Reading, first bool) {
	header := func(t player.Type, subtype uint8) player.Header {
		return player.Header{Addr: v.dev.Addr, Type: t, Subtype: subtype, Timestamp: m.Time}
	}
	// What came as a message can be written as one: there are no errors.
	if first {
		v.messages = v.messages[:0]
		var geometry *player.Geometry
		if v.dev.Annotation.Published { // it may be gone before a recorder can list it
			geometry = v.geom
		}
		for _, a := range iface.Answers(v.dev.Interf, geometry, v.config) {
			v.messages, _ = iface.AppendMessage(v.messages, header(player.Ack, a.Subtype), a.Payload)
		}
		isDeclared := v.dev.Annotation.Declared != player.Declaration{}
		isMarked := v.dev.Annotation.Trial != 0 || v.dev.Annotation.Resetting
		if p, ok := v.spare.(*Position); ok && (p.corrected || p.pending || v.dev.Annotation.Tilt != player.Tilt{}) || v.dev.Annotation.Published || v.kind == KindTopic || isDeclared || isMarked {
			v.messages = iface.AppendAnnotation(v.messages, header(player.Ack, iface.SubtypeAnnotation), *v.annotation())
		}
	}
	h := header(player.Data, m.Subtype)
	if m.Body == nil {
		v.messages, _ = iface.AppendMessage(v.messages, h, m.Payload)
		return
	}
	h.Size = uint32(len(m.Body))
	v.messages = append(h.Append(v.messages), m.Body...)
}

// commit makes the view that was filled the latest.
func (v *device) commit() {
	old := v.previous
	v.previous, v.latest, v.spare = v.latest, v.spare, old
	if v.spare == nil {
		v.spare = kindTable[v.kind].make()
	}
}

// fill reads a message into the spare view; false if it is none of the
// device's readings, with the reason.
func (v *device) fill(m player.Reading) (bool, Reason) {
	if v.kind != KindLaser {
		if view, ok := v.spare.(single); ok {
			return view.read(m, v.latest), BadPayload
		}
	}
	switch m.Payload.(type) {
	case *iface.RangerDataRange, *iface.RangerDataRangestamped:
		if v.dev.Interf != player.InterfaceRanger {
			return false, BadPayload
		}
	}
	switch view := v.spare.(type) {
	case *Topic:
		return v.fillTopic(view, m), BadPayload
	case *Laser:
		view.minRange, view.axes, view.plane = v.minRange, v.axes, v.plane
		view.free = v.dev.Annotation.InvalidFree
		view.unmounted = v.isUnmounted()
		switch p := m.Payload.(type) {
		case *iface.LaserData:
			view.readLaser(p)
		case *iface.LaserDataScanpose:
			view.readLaser(&p.Scan)
		case *iface.LaserDataScanangle:
			view.readAngles(p)
		case *iface.RangerDataRange:
			view.readRanger(p.Ranges, v.config)
		case *iface.RangerDataRangestamped:
			view.readRanger(p.Data.Ranges, v.config)
		default:
			return false, BadPayload
		}
	case *Sonar:
		view.minRange = v.minRange
		view.bearings = v.bearings
		view.field = v.field
		view.unseen = view.unseen[:0]
		view.free = v.dev.Annotation.InvalidFree
		view.unmounted = v.isUnmounted()
		view.unreported = v.dev.Annotation.Unreported&player.UnreportedRanges != 0
		switch p := m.Payload.(type) {
		case *iface.SonarData:
			view.readSonar(p.Ranges, v.elements)
		case *iface.RangerDataRange:
			view.readRanger(p.Ranges, v.elements, v.config)
		case *iface.RangerDataRangestamped:
			view.readRanger(p.Data.Ranges, v.elements, v.config)
		default:
			return false, BadPayload
		}
	}
	return true, 0
}
