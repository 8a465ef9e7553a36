package lockstep

import (
	"slices"

	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// Motion returns the motion owners of the robots.
func (c *Controller) Motion() *robots.Local { return &c.motion }

// Motion returns the motion owners of the robots.
func (p *Programs) Motion() *robots.Local { return &p.motion }

// release ends the takes and paused goals of a connection.
func (c *Controller) release(from *client) {
	if from.sender == "" { // that of a wait, which commands nothing
		return
	}
	for _, r := range c.simulated() {
		c.motion.Release(from.sender, r.name)
	}
}

// notePausedGoals adds the robots whose goal was paused during the step to its answer.
func (c *Controller) notePausedGoals() {
	for _, r := range c.simulated() {
		rules := c.motion.PausedBy(r.name)
		isListed := func(l protocol.StepLimit) bool { return l.Robot == r.name }
		if len(rules) > 0 && !slices.ContainsFunc(c.stepped.Limited, isListed) {
			c.stepped.Limited = append(c.stepped.Limited, protocol.StepLimit{Robot: r.name, LimitedBy: rules})
		}
	}
}
