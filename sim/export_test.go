package sim

// Lift lets the paddles rise or come down.
func (g *Gripper) Lift(up bool) { g.up, g.lifting = up, true }

// Dissipated is what has been drawn from the pack since the start, J.
func (p *Pack) Dissipated() float64 { return p.dissipated }

// Accelerate commands an acceleration in the robot's frame, m/s² and rad/s²,
// within the bounds of the file. A car does not know the command and keeps its
// velocity.
func (p *Position) Accelerate(x, y, a float64) {
	p.order, p.command = orderAccelerate, Pose{X: finite(x), Y: finite(y), A: finite(a)}
}
