package view

import (
	"cmp"
	"math/bits"
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
)

// Arrival is one reading of a robot, with all that conditions may ask about.
// It is valid only during the call that hands it over.
type Arrival struct {
	Device    *player.Device
	Interface string // the device's, as Player names it: laser, ranger, …
	Name      string // the device's address: laser:0
	Kind      Kind
	Time      float64 // s
	Offset    float64 // s that put Time on the robot's clock; 0 unless its devices' clocks differ
	View      View    // the reading's
	// Now has the views that stand: of the arriving device its own; of other
	// kinds the latest of the device with the same index, else of the lowest.
	Now State
	// Prev has for each view in Now the one before it of the same device.
	Prev State
	// Have and HavePrev are the kinds in Now and Prev.
	Have, HavePrev Kinds
	// Back: conditions start afresh, because the device's clock was reset (see Stamps) or a trial begins.
	Back bool
	// BeginsTrial: it is the robot's first reading of a new trial; see player.Annotation.Trial.
	BeginsTrial bool
	// Messages are those that the reading came of, as Player sends them, header
	// and body, if the Robot keeps them. Before those of a ranger stands the
	// answer that told its configuration; before a corrected position, its annotation.
	Messages []byte

	// Slip is how far jitter has put Time before the device's highest stamp, in s; see Steady.
	Slip float64

	Topics Topics // the latest message of each topic

	secondary bool  // the device is not the base
	several   Kinds // of scanners; see HasSeveralScanners
}

// Robot is the state of one robot: its devices, which ranger stands for a
// laser or sonar, scans that wait for completion, the latest and previous
// view of each device. It belongs to one goroutine. Taking a reading does not
// allocate once the views have grown to their size.
type Robot struct {
	out     func(*Arrival)
	devices deviceTable
	sorted  []*device          // by interface and index
	held    []*device          // with a held scan, in the order of arrival
	have    Kinds              // kinds that have given a reading
	skipped [NumReasons]uint64 // messages that gave no reading
	base    int                // in byKind[KindPosition]
	unready []Source           // see findUnready
	missing []Source           // see noteMissing
	several Kinds
	keeps   bool // the messages that readings came of

	formerComponents map[string]*components // by topic; see keepComponents

	mirrors mirrors

	inputs  input.Record
	arrived float64 // s; see SetArrival
	changes uint64  // see Changes
	trial   uint32  // the latest that a device has changed to

	// The large parts are last, so that a reading finds the rest in few cache lines.
	byKind  [AllKinds][]*device // those that give readings, by index, then interface
	arrival Arrival
	rebased Arrival

	sampled State // spares Validities an allocation

	Name string // for advice on its settings
}

// NewRobot makes a Robot that hands its readings to give, in order.
func NewRobot(give func(*Arrival)) *Robot {
	return &Robot{out: give}
}

// Up begins a session with these devices. No earlier reading stands.
func (r *Robot) Up(devices []*player.Device) {
	r.noteMissing()
	r.keepComponents()
	r.devices = nil
	r.inputs.Clear()
	r.sorted, r.held, r.have = r.sorted[:0], r.held[:0], 0
	for _, d := range devices {
		r.add(d)
	}
	r.assign()
}

// Changed takes what was learned of a device since.
func (r *Robot) Changed(d *player.Device) {
	r.know(d)
}

// know returns the state of a device, updated with what d says.
func (r *Robot) know(d *player.Device) *device {
	v := r.devices.get(d.Addr)
	switch {
	case v == nil:
		v = r.add(d)
		r.assign()
	case v.dev == d:
	case v.corrects(d): // drifting odometry does this with every reading
		v.dev = d
	default:
		v.learn(d)
		r.assign()
	}
	return v
}

// Reports reports whether a device is a source of readings at present.
func (r *Robot) Reports(a player.Addr) bool {
	v := r.devices.get(a)
	return v != nil && v.usable && !v.dev.Annotation.Silent
}

// Reporting returns the devices that are not away and have a reading, oldest reading first.
func (r *Robot) Reporting() (all []*player.Device) {
	for _, v := range slices.SortedStableFunc(slices.Values(r.sorted), func(a, b *device) int { return cmp.Compare(a.time, b.time) }) {
		if v.latest != nil && !v.dev.Annotation.Silent {
			all = append(all, v.dev)
		}
	}
	return all
}

// Standing returns the device whose reading stands for a kind in an arrival, with
// the names of its interface and address. It returns nil if there is none.
func (r *Robot) Standing(a *Arrival, k Kind) (d *player.Device, interf, name string) {
	standing := a.Now.Of(k)
	for _, v := range r.byKind[k] {
		if standing != nil && v.latest == standing {
			return v.dev, v.interf, v.name
		}
	}
	return nil, "", ""
}

// Down ends the session: what is held is given, and nothing stands any more.
func (r *Robot) Down() {
	r.Flush()
	r.Up(nil)
}

// Keep says whether to keep the messages that readings come of. What is held then
// is given before: its messages are not known, or not wanted.
func (r *Robot) Keep(on bool) {
	if on == r.keeps {
		return
	}
	r.Flush()
	for _, v := range r.sorted {
		v.messages = nil
	}
	r.keeps = on
}

// Devices counts the robot's devices.
func (r *Robot) Devices() int { return len(r.sorted) }

// Device returns what is known of a device, nil if there is none.
func (r *Robot) Device(a player.Addr) *player.Device {
	if v := r.devices.get(a); v != nil {
		return v.dev
	}
	return nil
}

// Have returns the kinds of which some reading stands.
func (r *Robot) Have() Kinds { return r.have }

// Skipped counts the messages that gave no reading, for a reason.
func (r *Robot) Skipped(why Reason) uint64 { return r.skipped[why] }

func (r *Robot) skip(why Reason) { r.skipped[why]++ }

func (r *Robot) add(d *player.Device) *device {
	v := &device{interf: d.Interf.String(), name: d.Addr.String()}
	v.input = input.Of(d)
	r.inputs.Add(v.input)
	v.learn(d)
	r.devices.put(d.Addr, v)
	r.sorted = slices.Insert(r.sorted, r.sortedFrom(uint64(tableKey(d.Addr))+1), v)
	return v
}

// assign assigns all devices their roles anew.
func (r *Robot) assign() {
	r.changes++
	r.mirrors = findMirrors(r.sorted)
	all := make([]*player.Device, len(r.sorted))
	for i, v := range r.sorted {
		all[i] = v.dev
	}
	sources := rangeSources(all)
	for k := range r.byKind {
		r.byKind[k] = r.byKind[k][:0]
	}
	for _, v := range r.sorted {
		kind, usable, why := v.role(&r.mirrors)
		usable = usable && !v.isWithdrawn()
		v.assign(kind, usable, why)
		v.input.Ranges = usable && (kind == KindLaser || kind == KindSonar)
		if v.dev.Interf == player.InterfaceRanger {
			v.resolve(all)
		} else {
			v.resolve(sources)
		}
		if usable {
			r.byKind[kind] = append(r.byKind[kind], v)
		}
	}
	r.held = slices.DeleteFunc(r.held, func(v *device) bool { return !v.scan.held })
	r.have = 0
	for k, list := range r.byKind {
		slices.SortStableFunc(list, func(a, b *device) int { return cmp.Compare(a.dev.Index, b.dev.Index) })
		for _, v := range list {
			if v.latest != nil {
				r.have |= Kind(k).Set()
			}
		}
	}
	r.findUnready()
	base := player.Base(all)
	r.base = slices.IndexFunc(r.byKind[KindPosition], func(v *device) bool { return v.dev == base })
}

// Arrive takes one message of the robot's data.
func (r *Robot) Arrive(m player.Reading) {
	v := r.know(m.Device)
	r.releaseBefore(v, m)
	if v.learnStamped(m.Payload) {
		r.assign()
	}
	switch {
	case noReading(m.Payload):
		r.skip(NoView)
	case !v.usable:
		r.skip(v.reason)
	case v.kind == KindLaser && !v.dev.Annotation.Published:
		r.takeScan(v, m)
	default:
		if _, ok := intensitiesOf(m.Payload); ok {
			r.skip(PartOfScan)
			return
		}
		if ok, why := r.fill(v, m); !ok {
			r.skip(why)
			return
		}
		v.scan.time = m.Time
		r.give(v)
	}
}

// fill reads a message into a device's spare view.
func (r *Robot) fill(v *device, m player.Reading) (ok bool, why Reason) {
	r.inheritComponents(v)
	if ok, why = v.fill(m); !ok {
		return ok, why
	}
	v.spare.stamp(m.Time, int(v.dev.Index))
	v.arrived = r.arrived
	r.locate(v)
	if r.keeps {
		v.keep(m, true)
	}
	return true, 0
}

// noReading reports payloads that describe the device instead of its
// surroundings, or have nothing that conditions know.
func noReading(payload any) bool {
	switch payload.(type) {
	case *iface.RangerGeom, *iface.SonarGeom, *iface.Position2DGeom, *iface.Position3DGeom, *iface.Position1DGeom, *iface.BumperGeom, *iface.PTZGeom,
		*iface.CoopobjectDataUserDefined, *iface.CoopobjectReq, *iface.CoopobjectCmd:
		return true
	}
	return false
}

// give makes the view that was filled the device's latest and hands it over.
func (r *Robot) give(v *device) {
	beginsTrial := v.trial != v.dev.Annotation.Trial && r.followTrial(v)
	v.commit()
	v.isBetweenTrials = v.dev.Annotation.Resetting
	r.noteSight(v)
	v.noteValue()
	back := r.note(v, v.scan.time, v.arrived)
	r.ageComponents(v)
	r.have |= v.kind.Set()
	a := r.arrive(v)
	a.Back = back || beginsTrial
	a.BeginsTrial = beginsTrial
	r.out(a)
}

// Last returns the latest reading of a device again, nil if none stands.
func (r *Robot) Last(of player.Addr) *Arrival {
	v := r.devices.get(of)
	if v == nil || v.latest == nil {
		return nil
	}
	return r.arrive(v)
}

// arrive describes a device's latest reading and what stands beside it.
func (r *Robot) arrive(v *device) *Arrival {
	a := &r.arrival
	*a = Arrival{} // a literal with these fields would be built elsewhere and then copied
	a.Device = v.dev
	a.Interface = v.interf
	a.Name = v.name
	a.Kind = v.kind
	a.Time = v.time
	a.Offset = v.offset()
	a.Slip = v.slip
	a.View = v.latest
	a.Messages = v.messages
	a.Topics = Topics{r}
	a.several = r.several & scanKinds
	for left := r.have | v.kind.Set(); left != 0; left &= left - 1 {
		k := Kind(bits.TrailingZeros32(uint32(left)))
		from := v
		if k != v.kind {
			from = pick(r.byKind[k], v.dev.Index)
		}
		if from == nil {
			continue
		}
		if k == KindPosition {
			a.Have, a.HavePrev = a.Now.setPosition(from.latest, a.Have), a.Prev.setPosition(from.previous, a.HavePrev)
			a.secondary = v != r.byKind[k][r.base]
			continue
		}
		a.Now.set(k, from.latest)
		a.Have |= k.Set()
		if from.previous != nil {
			a.Prev.set(k, from.previous)
			a.HavePrev |= k.Set()
		}
	}
	return a
}

// pick returns the device that stands for its kind beside a reading with an
// index: the one of the same index, else the lowest, of those that have given
// a reading.
func pick(list []*device, index uint16) *device {
	for _, v := range narrowToIndex(list, index) {
		if v.latest != nil && v.dev.Index == index {
			return v
		}
	}
	for _, v := range list {
		if v.latest != nil {
			return v
		}
	}
	return nil
}
