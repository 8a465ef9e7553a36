package stage

import (
	"fmt"
	"time"

	"callboard/player/iface"
)

const (
	// maxHeadStart is how long a robot may move before time 0 without a warning.
	maxHeadStart = 2 * time.Second
	// maxDelay is how far the run may be behind Stage's clock without a warning.
	maxDelay = 500 * time.Millisecond
)

// speed compares Stage's clock with the wall clock, and with the run's.
type speed struct {
	began     time.Time
	took      time.Duration // wall time
	simulated time.Duration // by Stage meanwhile
	delay     time.Duration // the most by which the run was behind Stage
}

func (s *speed) step(now time.Time, simulated, handled time.Duration) {
	s.took = now.Sub(s.began)
	s.simulated = simulated
	s.delay = max(s.delay, simulated-handled)
}

func (s *speed) warnings() (all []string) {
	tolerance := max(time.Second, s.simulated/10)
	percent := 100 * s.simulated.Seconds() / s.took.Seconds()
	switch {
	case s.took-s.simulated > tolerance:
		all = append(all, fmt.Sprintf("Stage ran at %.0f %% of real speed, so controllers had more time than on a robot; use fewer --jobs or robots", percent))
	case s.simulated-s.took > tolerance:
		all = append(all, fmt.Sprintf("Stage ran at %.0f %% of real speed, so commands arrived late, and poses may be wrong; Stage needs a display to keep its pace", percent))
	}
	if s.delay > maxDelay {
		all = append(all, fmt.Sprintf("the run fell up to %.1f s behind Stage, so controllers and limits acted late; use fewer --jobs, robots or requests", s.delay.Seconds()))
	}
	return all
}

// noteHeadStart looks for a robot that a plug-in or a driver has driven while the controllers started.
func (w *World) noteHeadStart() {
	if w.origin <= maxHeadStart {
		return
	}
	readings, _, _ := w.inbox.latest()
	for _, m := range readings {
		payload, _ := w.decode(m)
		base, isBase := payload.(*iface.Position2DData)
		if isBase && m.device.robot >= 0 && (base.Vel.Px != 0 || base.Vel.Py != 0 || base.Vel.Pa != 0) {
			w.headStart = fmt.Sprintf("%s was already moving when the run began, %.1f s after Stage; the results leave out that time", w.names[m.device.robot], w.origin.Seconds())
			return
		}
	}
}

// Warnings lists why the run's results may not be those of a Stage at real speed.
func (w *World) Warnings() []string {
	all := w.speed.warnings()
	if w.headStart != "" {
		all = append(all, w.headStart)
	}
	for _, c := range w.connections {
		if c.overflows.Load() > 0 {
			return append(all, "Player dropped readings; use fewer --jobs or robots")
		}
	}
	return all
}
