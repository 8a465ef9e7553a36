package annotate

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// Requests make a headless Stage step its world, so their rate is bounded.
const (
	robotInterval  = 250 * time.Millisecond // between routine requests for one robot
	sharedInterval = 50 * time.Millisecond  // between those for all robots, on average
	urgentInterval = 20 * time.Millisecond  // between requests for a robot that has no pose
	failedInterval = 30 * time.Second       // after a request that was not answered
	maxPending     = 2 * time.Second        // without a pose, before the next source is used
)

const stageDriver = "stage"

const modelHint = "set the robot's model, or use --player-cfg"

// Budget spreads the rate of requests over all polled robots. The zero value is
// ready for use.
type Budget struct{ robots atomic.Int64 }

func (b *Budget) interval() time.Duration {
	return max(robotInterval, time.Duration(b.robots.Load())*sharedInterval)
}

// simulation is a simulation device; client is nil if there is none.
type simulation struct {
	client *client.Client
	index  uint16
}

// poll is the state of polling one robot's true pose. Readings drive it, so a
// paused simulation gets no requests.
type poll struct {
	track
	moved    atomic.Bool
	doubtful atomic.Bool // the guess has been compared with the odometry, and is not trusted
	answer   chan answer // of the request in flight; nil: there is none
	outdated bool        // that request was sent before the robot was moved
	failed   bool        // the last request was not answered
	asked    time.Time
	lost     time.Time // when the pose was last known
	overdue  bool      // it has been unknown for maxPending, or the guess is refuted
}

type answer struct {
	truth sample
	err   error
}

func (a *Annotator) findSimulation() simulation {
	for _, addr := range a.listed {
		if addr.Interf == player.InterfaceSimulation {
			return simulation{a.client, addr.Index}
		}
	}
	c, index := a.config.Simulation()
	return simulation{c, index}
}

// position updates a device's correction for a message.
func (a *Annotator) position(h player.Header, payload any) {
	d := a.devices[key(h.Addr)]
	a.reckon(d, h.Timestamp, payload)
	data, ok := payload.(*iface.Position2DData)
	if d == nil || !ok || d.decided && d.poll == nil {
		return
	}
	now := time.Now()
	first := !d.decided
	if first {
		a.decide(d, now, h.Timestamp)
	}
	if d.poll != nil {
		a.step(d, now, sample{
			time: h.Timestamp, pose: player.Transform{X: data.Pos.Px, Y: data.Pos.Py, Yaw: data.Pos.Pa},
			speed: math.Hypot(data.Vel.Px, data.Vel.Py), turn: math.Abs(data.Vel.Pa), stall: data.Stall != 0,
		})
	}
	a.refresh(d)
	if first && a.lacksSource(d) && d.robot.isBase(d) {
		a.log.Warn("the configured pose_source is not available, so the robot has no pose", "robot", d.robot.name, "configured", d.reported.Source.String())
	}
}

// lacksSource reports whether nothing can supply the correction that is configured for a device.
func (a *Annotator) lacksSource(d *device) bool {
	if !d.plain.Pending || d.poll != nil || d.Annotation.Source == d.reported.Source {
		return false
	}
	return d.reported.Source != player.SourceLocalize || !a.hasLocalizer(d.robot)
}

func (a *Annotator) hasLocalizer(r *robot) bool {
	return slices.ContainsFunc(a.listed, func(l player.Addr) bool {
		return l.Interf == player.InterfaceLocalize && a.config.Client.Group(l) == r.name
	})
}

// decide starts polling if the device is the base of a robot in real Stage. It
// runs at the first reading, because our simulator has sent its annotation by then.
func (a *Annotator) decide(d *device, now time.Time, simulatedTime float64) {
	d.decided = true
	r := d.robot
	wanted := r.settings.Annotate(d.Addr, player.Annotation{Source: player.SourceSimulation}).Source == player.SourceSimulation
	switch {
	case !wanted || a.simulation.client == nil || d.Annotation.Source >= player.SourceSimulation || !r.isBase(d) || !r.inStage():
	case r.settings.Start != nil && r.settings.Start.GPS && d.Driver == stageDriver:
		d.exact = true
	default:
		d.poll = &poll{lost: now}
		// A configured simulation comes from a Player configuration, which names the models.
		if configured, _ := a.config.Simulation(); configured == nil && r.settings.Model == "" {
			d.poll.guess = a.guessFor(r.name, simulatedTime)
		}
		a.polls.Store(r.name, d.poll)
		a.config.Budget.robots.Add(1)
	}
}

func (r *robot) isBase(d *device) bool {
	all := make([]*player.Device, len(r.devices))
	for i, one := range r.devices {
		all[i] = &player.Device{Addr: one.Addr, Annotation: one.reported}
	}
	return player.Base(all).Addr == d.Addr
}

func (r *robot) inStage() bool {
	for _, d := range r.devices {
		if d.Driver == stageDriver {
			return true
		}
	}
	return false
}

func (r *robot) model() string { return cmp.Or(r.settings.Model, r.name) }

func (a *Annotator) stopPolling(d *device) {
	if d.poll != nil {
		d.poll = nil
		a.polls.Delete(d.robot.name)
		a.config.Budget.robots.Add(-1)
	}
}

// step takes one odometry reading, the answer if it has arrived, and sends the
// next request if that is due.
func (a *Annotator) step(d *device, now time.Time, odometry sample) {
	p := d.poll
	if p.known {
		p.lost = now
	}
	if p.moved.Swap(false) || d.Driver == stageDriver && p.jumps(odometry) {
		p.restart()
		p.outdated = true
	}
	if refused := p.receive(); refused {
		a.log.Info("the simulation has no such model, so the robot's true pose is unknown", "robot", d.robot.name, "model", d.robot.model())
		a.stopPolling(d)
		return
	}
	wasTrusted := p.guess.trusted()
	wasWrong := p.guess.isRefuted()
	p.add(odometry)
	wrong := p.guess.isRefuted()
	doubtful := wrong || !p.guess.trusted() && p.guess.start != nil
	p.doubtful.Store(doubtful)
	overdue := wrong || !p.known && now.Sub(p.lost) > maxPending
	switch {
	case wrong && !wasWrong:
		a.log.Warn("the model with the robot's name does not move as the robot does, so its pose is not used", "robot", d.robot.name, "hint", modelHint)
	case !wasTrusted && p.guess.verdict == presumed:
		a.log.Warn("assuming that the model with the robot's name is the robot, until one of them moves", "robot", d.robot.name, "hint", modelHint)
	case !overdue || p.overdue:
	case doubtful:
		a.log.Warn("the model with the robot's name may be another robot; using the next pose source until they move alike", "robot", d.robot.name, "hint", modelHint)
	default:
		a.log.Warn("the simulation does not report the robot's true pose; using the next pose source", "robot", d.robot.name)
	}
	if p.overdue = overdue; p.due(now, a.config.Budget) {
		p.answer, p.asked, p.outdated = a.ask(d.robot.model()), now, false
	}
}

// receive takes the answer if it has arrived, and reports whether it is a refusal.
func (p *poll) receive() (refused bool) {
	select {
	case got := <-p.answer:
		p.answer, p.failed = nil, got.err != nil && !errors.Is(got.err, client.ErrAway)
		if got.err == nil && !p.outdated {
			p.truth = &got.truth
		}
		var nack *client.NackError
		return errors.As(got.err, &nack)
	default:
		return false
	}
}

// due reports whether it is time for the next request.
func (p *poll) due(now time.Time, budget *Budget) bool {
	switch waited := now.Sub(p.asked); {
	case p.answer != nil:
		return false
	case p.failed || p.truth != nil: // a newer answer would wait even longer for its odometry
		return waited >= failedInterval
	case !p.known && !p.overdue:
		return waited >= urgentInterval
	default:
		return waited >= budget.interval()
	}
}

// ask requests a model's true pose. Only GET_POSE3D has the time of the pose.
func (a *Annotator) ask(model string) chan answer {
	done, to := make(chan answer, 1), a.simulation
	if to.client != a.client { // a reload may have replaced that connection
		to.client, to.index = a.config.Simulation()
	}
	a.requests.Go(func() {
		var got iface.SimulationPose3DReq
		err := to.client.Request(a.ctx, player.Addr{Interf: player.InterfaceSimulation, Index: to.index},
			iface.ReqSimulationGetPose3D, &iface.SimulationPose3DReq{Name: iface.CString(model)}, &got)
		done <- answer{sample{time: got.Simtime / 1e6, pose: player.Transform{X: got.Pose.Px, Y: got.Pose.Py, Yaw: got.Pose.Pyaw}}, err}
	})
	return done
}
