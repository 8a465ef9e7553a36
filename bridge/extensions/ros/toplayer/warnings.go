package toplayer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/player"
)

// lateChain is the time in ns without a pose from which a robot gets a warning.
const lateChain = 2e9

// concern is what a guess can make wrong: the readings of some interfaces, or only their poses and
// mounts. The zero value is everything.
type concern struct {
	interfaces []player.Interface
	onlyFrames bool
}

func mountsOf(interfaces ...player.Interface) concern { return concern{interfaces, true} }

var (
	basesConcern  = concern{interfaces: []player.Interface{player.InterfacePosition2D}}
	posesConcern  = mountsOf(player.InterfacePosition2D)
	framesConcern = mountsOf(player.InterfacePosition2D, player.InterfaceLaser, player.InterfaceSonar)
)

func (l *Layout) warnf(format string, values ...any) { l.warnOf(concern{}, format, values...) }

func (l *Layout) warnOf(about concern, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	if !slices.Contains(l.Warnings, text) {
		l.Warnings = append(l.Warnings, text)
	}
	if l.concerns == nil {
		l.concerns = map[string][]concern{}
	}
	l.concerns[text] = append(l.concerns[text], about)
}

// WarningsFor returns the Warnings that matter to a reader of some interfaces, who may need no
// poses or mounts.
func (l *Layout) WarningsFor(reads func(player.Interface) bool, usesFrames bool) []string {
	matters := func(c concern) bool {
		return c.interfaces == nil || (usesFrames || !c.onlyFrames) && slices.ContainsFunc(c.interfaces, reads)
	}
	return slices.DeleteFunc(slices.Clone(l.Warnings), func(text string) bool { return !slices.ContainsFunc(l.concerns[text], matters) })
}

// list joins the first few names.
func list(names []string) string {
	const most = 5
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// table returns the robot's table in a configuration file.
func (r *robot) table() string {
	if strings.ContainsFunc(r.name, func(c rune) bool { return c > 127 }) {
		return fmt.Sprintf("robot.%q", r.name)
	}
	return "robot." + r.name
}

// warn describes each guess, with the setting that overrides it.
func (l *Layout) warn() {
	if len(l.sensors) > 0 || len(l.derived) > 0 {
		l.warnOfRobots()
	}
	l.warnOfUnrotated()
	for _, r := range l.robots {
		for _, t := range r.topics {
			if t.interf == player.InterfaceLaser || t.interf == player.InterfaceSonar {
				l.warnOfMount(t)
			}
		}
		l.warnOfOdometry(r)
		if _, base := r.positions(); base != nil && r.pose == nil {
			l.warnOfChain(r, base)
		}
	}
}

func (l *Layout) warnOfUnrotated() {
	byNames := func(a, b link) int { return cmp.Or(cmp.Compare(a.parent, b.parent), cmp.Compare(a.child, b.child)) }
	var links []string
	for _, k := range sorting.SortedFunc(maps.Keys(l.unrotated), byNames) {
		links = append(links, fmt.Sprintf("%d of %s -> %s", l.unrotated[k], k.parent, k.child))
	}
	if len(links) > 0 {
		l.warnOf(framesConcern, "transforms with a zero quaternion are skipped, as in tf2: %s", list(links))
	}
}

func (l *Layout) warnOfRobots() {
	var named, ambiguous, adrift, located []string
	trees := map[frame]bool{}
	for _, r := range l.robots {
		switch {
		case r.ambiguous:
			ambiguous = append(ambiguous, r.name)
		case !r.placed:
			named = append(named, r.name)
		}
		if l.localized(r) {
			located, trees[frame{r.tree, r.root}] = append(located, r.name), true
		} else if r.root != "" {
			adrift = append(adrift, r.name)
		}
	}
	if len(named) > 0 && len(l.robots) > 1 {
		l.warnf("tf has no base frame for %s, so topic namespaces divide the bag into %d robots. No setting changes this; record /tf and /tf_static", list(named), len(l.robots))
	}
	if len(ambiguous) > 0 {
		l.warnOf(posesConcern, "%s share their tf frames, so topic namespaces tell them apart and their poses follow their Odometry topics. Set origin = [x, y, yaw] in [robot.NAME] to place each", list(ambiguous))
	}
	if len(adrift) > 0 && len(adrift)+len(located) > 1 {
		l.warnOf(posesConcern, "tf has no map frame for %s, so poses of different robots may not share a frame. Set origin = [x, y, yaw] in [robot.NAME] for each", list(adrift))
	}
	if maps := l.maps(); len(maps) > 1 {
		l.warnOf(posesConcern, "the map frames %s are not connected in tf, so each is a world of its own and robots in different ones have no distance. No setting joins them; record a transform between them", list(maps))
	} else if len(trees) > 1 {
		l.warnOf(posesConcern, "%s have separate tf topics, whose frames named %s are taken as one. If they differ, set origin = [x, y, yaw] in [robot.NAME]", list(located), maps[0])
	}
}

func (l *Layout) warnOfMount(t *Topic) {
	r := t.robot
	mount := mountsOf(t.Device.Interf)
	advice := fmt.Sprintf("Set mount = [x, y, yaw] in [%s.device.%q]", r.table(), t.Device.Addr.String())
	guess := "so the sensor is assumed to face forward from the robot's centre"
	if l.live != nil {
		guess = "so terms that need the sensor's direction are blind unless it has a mount"
	}
	switch {
	case t.frame() == furtherFrames:
		l.warnOfFurtherFrames(t)
		return
	case t.frame() == "" && t.span.known:
		l.warnOf(mount, "%s has no frame_id, %s. %s", t.Name, guess, advice)
		return
	}
	for _, name := range t.frames {
		to := l.mountRoute(t, name)
		if !to.found {
			base := r.base
			if base == "" {
				base = "a base frame"
			}
			l.warnOf(mount, "tf has no path from %s to %s, the frame of %s, %s. %s", base, name, t.Name, guess, advice)
		}
		l.warnOfRivals(mount, slices.Concat(to.up, to.down), advice)
	}
}

func (l *Layout) warnOfRivals(about concern, frames []frame, advice string) {
	for _, f := range frames {
		if e := l.frames[f]; e.rival != "" {
			l.warnOf(about, "the tf frame %s has two parents; %s is used and %s is ignored. %s", f.name, e.parent, e.rival, advice)
		}
	}
}

func (l *Layout) warnOfOdometry(r *robot) {
	all, base := r.positions()
	all = slices.DeleteFunc(all, func(t *Topic) bool { return t != base && (t == r.pose || t.isGroundTruth()) })
	if len(all) > 1 {
		var names []string
		for _, t := range all {
			names = append(names, fmt.Sprintf("%s is %s", t.Name, t.Device.Addr))
		}
		other := all[slices.IndexFunc(all, func(t *Topic) bool { return t != base })]
		l.warnOf(basesConcern, "%s has several Odometry topics (%s), and %s is taken as its base. To choose another, set base = %q in [%s]", r.name, list(names), base.Name, other.Device.Addr.String(), r.table())
	}
	if l.localized(r) && !isMap(r.root) && !isWorld(r.root) {
		l.warnOf(posesConcern, "tf has no frame named map or world above %s, so its pose is in the root frame %s. To use odometry instead, set pose_source = \"odometry\" or origin = [x, y, yaw] in [%s]", r.name, r.root, r.table())
	}
}

// warnOfChain reports a pose that is unknown for long, or rests on an old transform.
func (l *Layout) warnOfChain(r *robot, t *Topic) {
	from, moves := l.mover(r)
	if !moves {
		from = frame{r.tree, t.frame()}
	}
	advice := fmt.Sprintf("To use odometry instead, set pose_source = \"odometry\" in [%s]", r.table())
	if !l.localized(r) {
		advice = fmt.Sprintf("To use the Odometry topic instead, set origin = [0, 0, 0] in [%s]", r.table())
	}
	frames, readings := l.frames.route(from, r.root).up, t.span
	l.warnOfRivals(posesConcern, frames, advice)
	if l.live != nil {
		l.warnOfLost(r, frames)
		return
	}
	if t.Use != Readings {
		readings = span{true, l.frames[from].first.stamp, l.frames[from].last.stamp}
	}
	for _, f := range frames {
		e := l.frames[f]
		if e.byReceipt() || !readings.known || t.sample.repeats {
			continue
		}
		late, old := e.first.stamp-readings.first, readings.last-e.last.stamp
		if distant(late) && distant(old) && (late > 0) != (old > 0) {
			l.warnOf(posesConcern, "the stamps of %s -> %s in tf are from another clock than the odometry of %s, so receive times pair them. %s", e.parent, f.name, r.name, advice)
			continue
		}
		if late > lateChain {
			l.warnOf(posesConcern, "%s has no pose for its first %.1f s, until tf has %s -> %s. %s", r.name, float64(late)/1e9, e.parent, f.name, advice)
		}
		result := "whose pose continues from the last transform"
		isOdometry := moves && f == from && len(frames) > 1
		if l.poseSetting(r).Localized && !isOdometry {
			result = "which then loses its pose"
		}
		if old > tfWindow {
			l.warnOf(posesConcern, "%s -> %s ends in tf %.1f s before the odometry of %s, %s. %s", e.parent, f.name, float64(old)/1e9, r.name, result, advice)
		}
	}
}
