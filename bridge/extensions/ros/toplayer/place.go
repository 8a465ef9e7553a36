package toplayer

import (
	"math"
	"slices"

	"callboard/player"
)

// placement turns a position topic's readings into the pose of its robot's base.
// tf gives root → odom → mover → base, where the mover is usually the base.
type placement struct {
	source player.PoseSource
	above  chain    // the odometry frame in the root
	motion *history // the mover in the odometry frame; nil if only the topic moves the robot
	below  chain    // the base in the mover
	child  chain    // the base in the topic's child frame
	// drift is the topic's frame in tf's odometry frame, when tf last covered a reading.
	drift    transform
	anchored bool

	live      bool
	unknown   bool     // the robot has no pose
	uncovered []placed // live readings that are newer than tf

	needsLocalizer bool // see PoseSetting.Localized
	unlocated      unlocatedTravel
}

func (c *Converter) newPlacement(t *Topic) *placement {
	l, r := c.layout, t.robot
	base := frame{r.tree, r.base}
	p := &placement{drift: identity, live: l.live != nil, needsLocalizer: l.poseSetting(r).Localized}
	if r.awaitsPose {
		p.source = player.SourceLocalize
		p.unknown = true
		return p
	}
	if to := l.frames.route(base, t.child); t.Use != Readings || !slices.ContainsFunc(slices.Concat(to.up, to.down), func(f frame) bool { return l.isFixed(frame{f.tree, l.frames[f].parent}) }) {
		p.child = c.chain(to)
	}
	if r.pose != nil {
		c.placeByTopic(p, r)
		return p
	}
	odom := frame{r.tree, t.frame()}
	if mover, moves := l.mover(r); moves && slices.Contains(l.frames.chain(mover)[1:], r.root) {
		odom.name = l.frames[mover].parent
		p.motion, p.below = c.history(mover), c.chain(l.frames.route(base, mover.name))
	}
	if p.above = c.chain(l.frames.route(odom, r.root)); p.above.found && l.localized(r) {
		p.source = player.SourceLocalize
	}
	p.unknown = p.above.has((*history).isLost) || p.motion != nil && p.motion.isLost()
	return p
}

// locate returns the pose of the base in the root frame for a reading of the
// topic. It reports false before tf has the whole chain.
func (p *placement) locate(reading player.Transform, m moment) (player.Transform, bool) {
	child, _ := p.child.at(m)
	base := spatial(reading).compose(child)
	if p.motion != nil {
		mover, cover := p.motion.at(m)
		below, _ := p.below.at(m)
		switch inTF := mover.compose(below); {
		case cover == early:
			return player.Transform{}, false
		case cover == stale && p.anchored: // the topic continues from where tf stopped
			base = p.drift.compose(base)
		default:
			if drift := inTF.compose(base.inverse()); drift.plausible() {
				p.drift, p.anchored = drift, true
			}
			base = inTF
		}
	}
	odom, cover := p.above.at(m)
	return odom.compose(base).planar(), cover != early
}

// annotate sets the correction that takes a reading to its pose.
func (p *placement) annotate(a *player.Annotation, reading player.Transform, m moment) {
	if !reading.Finite() {
		return
	}
	if p.live && p.motion != nil {
		p.catchUp(reading, m)
	}
	pose, known := p.locate(reading, m)
	if p.needsLocalizer && p.hasLostLocalizer(reading, m) {
		known = false
	}
	correction := player.Correction(pose, reading)
	switch a.Pending = p.unknown || !known || !correction.Finite(); {
	case a.Pending, alike(correction, player.Transform{}):
		a.Correction = player.Transform{}
	case !alike(correction, a.Correction):
		a.Correction = correction
	}
}

// alike ignores rounding errors, which would change a device with each reading.
func alike(a, b player.Transform) bool {
	return math.Abs(a.X-b.X)+math.Abs(a.Y-b.Y)+math.Abs(a.Yaw-b.Yaw) < 1e-10
}
