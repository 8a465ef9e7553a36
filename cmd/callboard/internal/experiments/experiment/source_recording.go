package experiment

import (
	"math"
	"slices"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/player"
	"callboard/sim/simdriver"
)

// playback is the source of a trial that plays a Recording.
type playback struct {
	input    *Recording
	stepper  *replay.Stepper
	duration time.Duration
	robots   []*playedRobot // those with a base first
	names    []string
	indexes  map[string]int
	pace     *lockstep.Pace // nil without Realtime

	hasBegun bool
	current  replay.Step
	takeover []string // warnings about devices that the controller has replaced
}

func newPlayback(c *Config) (source, error) {
	stepper, err := replay.NewStepper(c.Recording.source)
	if err != nil {
		return nil, err
	}
	recorded, err := stepper.Robots()
	if err != nil {
		stepper.Close()
		return nil, err
	}
	p := &playback{input: c.Recording, stepper: stepper, duration: c.Duration, indexes: map[string]int{}}
	var withoutBase []*playedRobot
	for _, robot := range recorded {
		if r := newPlayedRobot(robot, c.Scenario, c.Recording.source.File.IsUntimed()); r.odometer != nil {
			p.robots = append(p.robots, r)
		} else {
			withoutBase = append(withoutBase, r)
		}
	}
	p.robots = append(p.robots, withoutBase...)
	for i, r := range p.robots {
		p.names = append(p.names, r.name)
		p.indexes[r.name] = i
	}
	p.current, _ = stepper.Next()
	if c.Realtime {
		p.pace = lockstep.NewPace(p.Interval())
	}
	return p, nil
}

func (p *playback) Robots() []string { return p.names }

func (p *playback) Devices(robot int) []*player.Device { return p.robots[robot].described() }

func (p *playback) Clock() float64 { return p.current.Stamp }

// World implements lockstep.Recorded.
func (p *playback) World(robot string) string { return p.robots[p.indexes[robot]].world }

// Arrival implements lockstep.Recorded.
func (p *playback) Arrival(robot string) (present, recorded float64) {
	if !p.hasBegun {
		return 0, 0
	}
	present, recorded = p.stepper.Arrival(robot)
	return seconds(durationOf(p.input.leadIn + present)), recorded
}

// Interval returns the usual time between two readings of a device.
func (p *playback) Interval() time.Duration { return p.input.period }

func (p *playback) Time() time.Duration {
	if !p.hasBegun {
		return 0
	}
	return durationOf(p.input.leadIn + p.current.At)
}

func durationOf(seconds float64) time.Duration {
	return time.Duration(math.Round(seconds*1e6)) * time.Microsecond
}

// hasEnded reports whether the latest step was the last of the recording, or of Config.Duration.
func (p *playback) hasEnded() bool {
	next, hasNext := p.stepper.Next()
	return !hasNext || p.input.isCutBy(p.duration) && durationOf(p.input.first-p.input.start+next.At) > p.duration
}

// nextStamp returns the timestamp of the next step, in s.
func (p *playback) nextStamp() float64 {
	next, _ := p.stepper.Next()
	return next.Stamp
}

func (p *playback) Step(r simdriver.Receiver) error {
	p.hasBegun = true
	p.current, _ = p.stepper.Next()
	err := p.stepper.Step(playedEvents{playback: p, to: r.(outageReceiver)})
	if p.pace != nil {
		next, _ := p.stepper.Next()
		p.pace.SetInterval(durationOf(next.At - p.current.At))
		p.pace.Stepped(time.Now())
	}
	return err
}

func (p *playback) Close() error {
	p.stepper.Close()
	return nil
}

func (p *playback) pacer() lockstep.Pacer {
	if p.pace == nil {
		return nil
	}
	return p.pace
}

// atRest is not needed, because no rule restricts a recorded robot.
func (p *playback) atRest() (source, error) { return p, nil }

// odometer has the robots with a base. As in a query, a simulator's own counts apply to the whole of its recording.
func (p *playback) odometer() (o odometer) {
	_, hasNext := p.stepper.Next()
	for _, r := range p.robots {
		if r.odometer == nil {
			break
		}
		motion := recording.Motion{Robot: r.name, Distance: r.odometer.Distance(), Collisions: r.odometer.Collisions()}
		if i := slices.IndexFunc(p.input.motions, func(m recording.Motion) bool { return m.Robot == r.name }); i >= 0 && !hasNext {
			motion = p.input.motions[i]
		}
		motion.Turned = r.odometer.turned
		o = append(o, motion)
	}
	return o
}

func (p *playback) warnings() []string {
	if p.pace != nil && p.pace.Warning() != "" {
		return append(p.takeover, p.pace.Warning())
	}
	return p.takeover
}
