package robots

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// This file alone decides which published devices are members. All of it needs the testing lock.

// publishedInput is a published device. It outlasts the robot's connections.
type publishedInput struct {
	published.Device
	liveness published.Liveness
	readings int
	firstAt  float64 // s, Unix, of the first
	latest   *iface.CustomData
	stamp    float64 // s, of the latest
	wasLate  bool

	use        subscribe.Use // of the latest reading
	wasRead    bool          // by a limit or latch
	isDeclared bool
	isMember   bool
}

func (in *publishedInput) isWatched() bool { return in.isMember || in.wasRead || in.isDeclared }

// nextStamp makes the stamps of a backlog differ. They may all be the robot's present time, and a
// reading without a new stamp would count as being as old as the one before.
func (in *publishedInput) nextStamp(stamp float64, isLate bool) float64 {
	const instant, maxShift = 1e-5, 0.1 // s
	if (isLate || in.wasLate) && stamp <= in.stamp && in.stamp-stamp < maxShift {
		stamp = in.stamp + instant
	}
	in.stamp = stamp
	in.wasLate = isLate
	return stamp
}

// changesField reports whether a reading changes a custom field that a limit or latch may read.
func (in *publishedInput) changesField(payload any) bool {
	next, isCustom := payload.(*iface.CustomData)
	if !isCustom || in.latest == nil {
		return isCustom
	}
	return slices.ContainsFunc(next.Fields, func(f iface.CustomField) bool {
		mayBeRead := !in.use.IsRead || slices.Contains(in.use.Fields, f.Name)
		return mayBeRead && !slices.Contains(in.latest.Fields, f)
	})
}

func (r *robot) findInput(a player.Addr) *publishedInput {
	for _, in := range r.publishedInputs {
		if in.Addr() == a {
			return in
		}
	}
	return nil
}

// inputFor finds or adds an input.
func (r *robot) inputFor(a player.Addr) *publishedInput {
	in := r.findInput(a)
	if in == nil {
		in = &publishedInput{Device: published.Device{Interface: a.Interf, Index: a.Index}}
		r.publishedInputs = append(r.publishedInputs, in)
	}
	return in
}

func (r *robot) settings() config.Robot {
	if r.session.client != nil {
		return r.session.server.Settings[r.name]
	}
	return r.session.owner.Publishers().settingsOf(r.name)
}

func (r *robot) annotatePublished(a player.Addr, n player.Annotation) player.Annotation {
	return r.settings().Annotate(a, n)
}

// describePublished is x.Device with a robot's settings.
func describePublished(x *shadow.Published, old *player.Device, settings config.Robot) *player.Device {
	d := x.Device(old)
	annotation := settings.Annotate(x.Addr, player.Annotation{Published: true, Silent: x.Silent})
	if d.Annotation == annotation {
		return d
	}
	annotated := *d
	annotated.Annotation = annotation
	return &annotated
}

// isDeclaredByAddress reports whether the settings declare one device. Those of an interface also
// fit a stray device, which must not stay for that alone.
func (r *robot) isDeclaredByAddress(device string) bool {
	timing := r.settings().Devices[device].Timing
	return timing != config.Timing{}
}

// reviewMembership follows a reading in a view of the robot, or a change of the rules.
func (r *robot) reviewMembership(in *publishedInput, seenBy *subscribe.Session) {
	owner := r.session.owner
	book := owner.rulebook.Load()
	in.isDeclared = r.settings().Published || r.annotatePublished(in.Addr(), player.Annotation{}).Declared != player.Declaration{}
	if use, hasReading := subscribe.UseOf(seenBy, in.Addr(), book.limits); hasReading {
		in.use = use
	}
	isCompared := r.session.client == nil && isPosition(in.Addr()) && book.limitsByPoseOf(r.name)
	in.wasRead = in.wasRead || in.use.IsRead || isCompared
	limitRoseAt := float64(max(r.limitRoseAt.Load(), owner.fleetLimitRoseAt.Load())) / 1e6
	mayHaveLimited := in.use.Counts || in.readings > 0 && limitRoseAt >= in.firstAt
	isRelied := in.wasRead && (in.readings > 1 || in.isDeclared || mayHaveLimited)
	if !in.isMember && (isRelied || in.isDeclared && r.isDeclaredByAddress(in.String())) {
		in.isMember = true
		r.noteRecordChange()
	}
}

// expectPublished lists the watched devices that a robot which is up lacks, so that they are unknown.
func (r *robot) expectPublished() {
	for _, device := range sorting.Keys(r.settings().Devices) {
		number, isCustom := strings.CutPrefix(device, "custom:") // a Player server may provide any other
		if index, err := strconv.ParseUint(number, 10, 16); isCustom && err == nil && r.isDeclaredByAddress(device) {
			r.inputFor(player.Addr{Interf: player.InterfaceCustom, Index: uint16(index)}).isMember = true
		}
	}
	for _, in := range r.publishedInputs {
		if !in.isWatched() || !r.isUp() || r.admit(in.Addr()) != nil {
			continue
		}
		silent := &shadow.Published{Robot: r.name, World: r.session.server.World, Addr: in.Addr(), Silent: true}
		if r.behind() { // only the rules' view is the standby's own
			r.core.Known(describePublished(silent, nil, r.settings()))
		} else if r.publishedDevice(in.Addr()) == nil {
			r.testPublished(silent, nil)
			r.post()
		}
	}
}

// notePublishedUse precedes a takeover, which may discard the readings that the standby has followed.
func (r *robot) notePublishedUse() {
	for _, d := range r.published {
		if !d.Annotation.Silent {
			r.reviewMembership(r.inputFor(d.Addr), r.matching)
		}
	}
}

// doubtPublished follows a takeover. The standby knows neither how old the readings of watched
// devices are, nor whether they are the latest.
func (r *robot) doubtPublished() {
	r.published = slices.DeleteFunc(r.published, func(d *player.Device) bool {
		in := r.findInput(d.Addr)
		return in != nil && in.isWatched()
	})
	r.expectPublished()
	if slices.ContainsFunc(r.publishedInputs, (*publishedInput).isWatched) {
		r.matching.Review(r.session.now())
	}
}

// withdrawEnded removes the silent devices that are no inputs any more, so that they block no
// limit. The last device of its kind stays, because conditions are blind without it too.
func (r *robot) withdrawEnded() {
	if len(r.published) == 0 || r.behind() {
		return
	}
	hasEnded := func(d *player.Device) bool {
		return d.Annotation.Published && d.Annotation.Silent && r.findInput(d.Addr) == nil
	}
	if !slices.ContainsFunc(r.published, hasEnded) || !r.isNeededByLimit() {
		return
	}
	for _, d := range slices.Clone(r.published) {
		replaces := func(other *player.Device) bool { return role(other) == role(d) && !hasEnded(other) }
		if hasEnded(d) && slices.ContainsFunc(r.devices, replaces) {
			r.withdraw(d)
		}
	}
}

func (r *robot) withdraw(d *player.Device) {
	isSame := func(other *player.Device) bool { return other.Addr == d.Addr }
	r.published = slices.DeleteFunc(r.published, isSame)
	r.mu.Lock()
	r.devices = slices.DeleteFunc(slices.Clone(r.devices), isSame)
	r.mu.Unlock()
	withdrawn := *d
	withdrawn.Driver = view.WithdrawnDriver
	r.changePublishedDevice(&withdrawn)
	r.post()
	r.placed()
}

// forgetPublished ends the undeclared devices whose publishers are detached, and returns their names.
func (r *robot) forgetPublished() (names []string) {
	r.publishedInputs = slices.DeleteFunc(r.publishedInputs, func(in *publishedInput) bool {
		ends := in.isWatched() && in.liveness == published.Detached && !r.isDeclaredByAddress(in.String())
		if ends {
			names = append(names, in.String())
		}
		return ends
	})
	r.withdrawEnded()
	return names
}

// publishedPart is the published members of a robot with a Player server.
func publishedPart() recordPart {
	return recordPart{name: "published", save: savePublished, restore: restorePublished}
}

func savePublished(r *robot) any {
	var members []published.Device
	for _, in := range r.publishedInputs {
		if in.isMember {
			members = append(members, in.Device)
		}
	}
	if members == nil {
		return nil
	}
	return members
}

func restorePublished(r *robot, encoded []byte) error {
	var members []published.Device
	if err := json.Unmarshal(encoded, &members); err != nil {
		return err
	}
	for _, d := range members {
		r.inputFor(d.Addr()).isMember = true
	}
	r.expectPublished()
	return nil
}
