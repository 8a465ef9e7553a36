package subscribe

import (
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"
)

// offsetOf returns the seconds that put the times of a series on the robot's clock.
func (h *history) offsetOf(devices []deviceID) float64 {
	if len(devices) == 0 {
		return 0
	}
	return h.eval.robot.Offset(player.Addr{Interf: devices[0].interf, Index: devices[0].index})
}

// hold lets the latest sample of a series stand until a time of the robot's clock, in s.
func (h *history) hold(operator int, s *series, until float64) {
	t := temporal.Micros(until - h.offsetOf(s.devices))
	step := t - s.Latest()
	if !(step > 0) {
		return
	}
	w := h.operators[operator].Window
	s.isHeld = s.pause != afterOutage
	if s.pause != notPaused { // its latest sample has not lasted
		return
	}
	s.Hold(&w, t)
	if s.doubt != nil {
		s.doubt.hold(step)
	}
	if s.sampled != nil {
		w.Function = temporal.Once
		s.sampled.Hold(&w, t)
	}
}

// resample samples the held operators whose arguments have changed, as those with a window of their own can.
func (h *history) resample() {
	eval := h.eval
	for i := 1; i < len(h.series); i++ {
		var room [4]deviceID
		o := &h.operators[i]
		s := h.find(i, h.devices(room[:0], i, &eval.env))
		eval.env.History = h
		if s == nil || !s.isHeld || !o.Ready(&eval.env) {
			continue
		}
		x, y, err := h.evaluateSample(o)
		if err == temporal.ErrUnknown || err == temporal.ErrFilling {
			s.omitSample(err)
		} else if s.lacksLatest || s.pause != notPaused || s.latest != sampleBits(x, y) {
			h.add(i, x, y)
		}
	}
}

// sampleBits makes samples comparable even if they are NaN.
func sampleBits(x, y float64) [2]uint64 { return [2]uint64{math.Float64bits(x), math.Float64bits(y)} }

// latestTime returns the robot's time in s up to which the history has samples.
func (h *history) latestTime() float64 {
	latest := math.Inf(-1)
	for _, list := range h.series {
		for i := range list {
			if list[i].Started() {
				latest = max(latest, list[i].Latest()/1e6+h.offsetOf(list[i].devices))
			}
		}
	}
	return latest
}

// reach returns for how many seconds after its latest sample the history's values can change.
func (h *history) reach() (seconds float64) {
	for i := range h.operators {
		seconds += h.operators[i].Window.Reach()/1e6 + pollInterval
	}
	return seconds
}

// holdDelayedEvents extends the latest samples of event inputs up to the delayed reading or tick that the Env has.
func (h *history) holdDelayedEvents() {
	eval := h.eval
	for operator, list := range h.series {
		o := &h.operators[operator]
		if o.Every || o.Kinds.Has(view.KindNearest.Set()) {
			continue
		}
		for i := range list {
			if h.samplesOnlyEvents(o, &list[i]) {
				h.hold(operator, &list[i], eval.env.Time-instant)
			}
		}
	}
}

// samplesOnlyEvents reports whether all inputs of a series report only changes, and none is away.
func (h *history) samplesOnlyEvents(o *condition.Operator, s *series) bool {
	eval := h.eval
	for _, d := range eval.delayedStamps.Devices {
		if !o.Kinds.Has(d.Kind.Set()) {
			continue
		}
		source := eval.describe(d.Input)
		if !s.samples(d.ID) && !slices.ContainsFunc(o.Topics, source.HasTopic) {
			continue
		}
		isEvent := !d.Input.IsStream() || eval.inputs.Events.Named(d.Input.Name) != nil
		if !isEvent || source.Silent {
			return false
		}
	}
	return true
}

// holdParkedBase extends the latest samples of a base that has parked and fallen silent, up to the
// reading of another device or the tick that the Env has.
func (h *history) holdParkedBase() {
	eval := h.eval
	base := eval.env.Position
	if eval.tested.Kind == view.KindPosition || base == nil || base.Speed != 0 {
		return
	}
	for operator := range h.series {
		o := &h.operators[operator]
		if o.Every || o.Kinds != view.KindPosition.Set() {
			continue
		}
		var room [4]deviceID
		s := h.find(operator, h.devices(room[:0], operator, &eval.env))
		if s != nil && s.Started() && h.isOfSilentParkedBase(s) {
			h.hold(operator, s, eval.env.Time+eval.env.Offset-instant)
		}
	}
}

func (h *history) isOfSilentParkedBase(s *series) bool {
	eval := h.eval
	silence := (h.time(s.devices, &eval.env) - s.sampledAt) / 1e6
	log := eval.stampLog()
	for i := 0; silence > input.MinTimeout && i < len(log.Devices); i++ {
		if d := &log.Devices[i]; d.Kind == view.KindPosition && s.samples(d.ID) {
			return silence > eval.toleratedSilence(h.entry.sub, d) && eval.isParked(d.Input)
		}
	}
	return false
}

// samples reports whether a device is among the series' own.
func (s *series) samples(device stamps.ID) bool {
	return slices.ContainsFunc(s.devices, func(id deviceID) bool { return device.Is(player.Addr{Interf: id.interf, Index: id.index}) })
}
