package robots

import "callboard/bridge/config"

// latchReplication is how long, in s, an active broker may take to pass a latch on to its standby.
const latchReplication = 1

// reviewLatch holds the robot if a rule's state is a rise. It requires g.mu.
func (g *guard) reviewLatch(rule *config.Rule, n *ruleNote) {
	if !n.Latches(rule, n.state) || rule.Passive {
		return
	}
	n.roseAt = g.robot.session.now()
	if g.tookOver || g.robot.session.owner.active.isOpen() {
		g.latch(rule)
	}
}

func (g *guard) latch(rule *config.Rule) {
	g.robot.pilot.Latch(rule.Name)
	g.robot.session.owner.ruleLog.Warn("rule latched; the robot is held until it is released", "rule", rule.Name, "robot", g.robot.name)
}

// noteActiveProgress records that the active broker was still testing the robot's readings.
func (g *guard) noteActiveProgress() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.followedAt = g.robot.session.now()
}

// takeOver latches the rules that are true, and those whose rise the active broker may have missed.
func (g *guard) takeOver() {
	g.with(func() {
		g.tookOver = true
		for i := range g.notes {
			rule := &g.book.rules[i]
			n := &g.notes[i]
			mayBeMissed := n.roseAt > g.followedAt-latchReplication
			if rule.Latch && n.roseAt != 0 && (n.risen || mayBeMissed) {
				g.latch(rule)
			}
		}
	})
}
