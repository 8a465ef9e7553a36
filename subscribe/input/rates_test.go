package input_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"callboard/subscribe/input"
)

// The faults of a rateCase begin and end at these times.
const faultFrom, faultTo = 6, 30

// rateCase is a fault of a robot whose devices have different rates, and whose link has jitter.
type rateCase struct {
	servers      string  // of "real", "unstamped", "ros" and "stage"
	speed        float64 // of a simulation; 0: real time
	step, freeze float64 // s, of the clock at 12 s
	isCorrected  bool    // the clock jumps to the right time after its freeze
	delay        float64 // s, of the scanner
	growth       float64 // of that, in s per s
	isBaseLate   bool    // by as much
	isBaseSilent bool    // from 12 s
	needsForget  bool
	sway         float64 // of the speed
	topicClock   string  // of a topic at 1 Hz: "shared", "own" or "stepping"; "": it has none
}

func (c rateCase) worldTime(now float64) float64 {
	if c.speed == 0 {
		return now
	}
	return c.speed*(c.clock(now)-c.stepAt(now)) + c.sway*math.Sin(now)
}

func (c rateCase) clock(now float64) float64 {
	if now < 12 || c.isCorrected && now > 12+c.freeze {
		return now
	}
	return max(12, now-c.freeze) + c.step
}

func (c rateCase) stamp(now float64) float64 {
	if c.speed == 0 {
		return c.clock(now)
	}
	return c.worldTime(now) + c.stepAt(now)
}

func (c rateCase) stepAt(now float64) float64 {
	if now < 12 {
		return 0
	}
	return c.step
}

func (c rateCase) delayAt(now float64) float64 {
	if now < faultFrom || now > faultTo {
		return 0
	}
	return min(c.delay, c.growth*(now-faultFrom))
}

// ratedDevice takes readings at its own rate, and queues them.
type ratedDevice struct {
	input        *input.Input
	period, next float64 // in the world's time
	isLate       bool
	queue        []queuedReading
	delivered    queuedReading
}

type queuedReading struct{ taken, stamp, due float64 }

func (d *ratedDevice) deliver(r *askedRobot, now, delay float64) {
	if !d.isLate {
		delay = 0
	}
	for len(d.queue) > 0 && d.queue[0].due+delay <= now {
		d.delivered = d.queue[0]
		d.queue = d.queue[1:]
		r.send(d.input, d.delivered.stamp, now)
	}
}

func (c rateCase) run(server string, seed uint64) error {
	random := rand.New(rand.NewPCG(seed, 0))
	r := newAskedRobot(false)
	r.MayRunAtAnyRate = server == "ros"
	if server == "stage" {
		r.Server = input.SimulatedServer
	}
	base := &ratedDevice{input: &r.base, period: []float64{0.02, 0.1, 0.2, 0.5}[seed%4], isLate: c.isBaseLate}
	base.next = random.Float64() * base.period
	scanner := &ratedDevice{input: &r.scanner, period: []float64{0.025, 0.1}[seed/4%2], isLate: true}
	jitter := []float64{0, 0.03}[seed/8%2]
	topic := &input.Input{Name: "topic", Topic: true, Sparse: true}
	topic.Declared.Period = 1
	if c.topicClock != "" {
		r.Add(topic)
	}
	nextMessage := 0.6
	nextReply := 0.0
	for now := 0.0; now < faultTo+6; now += 0.01 {
		world := c.worldTime(now)
		for _, d := range []*ratedDevice{base, scanner} {
			isSilent := d == base && c.isBaseSilent && now > 12
			if world >= d.next && !isSilent {
				d.next += d.period
				d.queue = append(d.queue, queuedReading{world, c.stamp(now), now + random.Float64()*jitter})
			}
			d.deliver(r, now, c.delayAt(now))
		}
		if c.topicClock != "" && world >= nextMessage {
			nextMessage++
			stamps := map[string]float64{"shared": c.stamp(now), "own": now + 500, "stepping": world + 30*math.Floor(now/12)}
			r.send(topic, stamps[c.topicClock], now)
		}
		r.Advance(100 + now)
		if now >= nextReply {
			nextReply = now + 0.05 + 0.05*random.Float64()
			clock := c.stamp(now + 0.001)
			if server == "unstamped" {
				clock = now - 1<<32
			}
			r.reply(clock, now+0.001)
		}
		if age := world - scanner.delivered.taken; age > 0.9*max(1, c.speed) && r.sees() {
			return fmt.Errorf("at %.1f s, a scan of %.1f s ago is current", now, age)
		}
		hasRemedy := c.needsForget && r.scanner.MayHaveLostTime()
		if now > faultTo+3 && !r.sees() && !hasRemedy {
			return fmt.Errorf("at %.1f s, a new scan is not current", now)
		}
	}
	return nil
}

func TestDevicesWithDifferentRates(t *testing.T) {
	const all, real, simulated = "real unstamped ros stage", "real unstamped", "ros stage"
	cases := map[string]rateCase{
		"late":                          {servers: all, delay: 1.1, growth: 1},
		"slowly late":                   {servers: all, delay: 2, growth: 0.06},
		"both late":                     {servers: all, delay: 2, growth: 0.5, isBaseLate: true},
		"late, base silent":             {servers: all, delay: 2, growth: 1, isBaseSilent: true},
		"late, step forward":            {servers: real, delay: 2, growth: 1, step: 2},
		"both late, step forward":       {servers: real, delay: 2, growth: 0.5, isBaseLate: true, step: 2},
		"late, step back":               {servers: real, delay: 2, growth: 1, step: -2},
		"late, short step back":         {servers: real, delay: 1.1, growth: 1, step: -0.8},
		"short step back":               {servers: real, step: -0.8},
		"late, freeze":                  {servers: "real", delay: 2, growth: 1, freeze: 3},
		"both late, freeze":             {servers: "real", delay: 1.2, growth: 1, isBaseLate: true, freeze: 5},
		"both late, short freeze":       {servers: "real", delay: 3, growth: 1, isBaseLate: true, freeze: 1},
		"both late, freeze, correction": {servers: "real", delay: 1.2, growth: 1, isBaseLate: true, freeze: 5, isCorrected: true},
		"both late, as long a freeze":   {servers: "real", delay: 1, growth: 1, isBaseLate: true, freeze: 1, isCorrected: true},
		"late, freeze, correction":      {servers: "real", delay: 1.2, growth: 1, freeze: 5, isCorrected: true},
		"freeze, correction":            {servers: "real", freeze: 5, isCorrected: true},
		"freeze":                        {servers: "real", freeze: 3},
		"freeze, unstamped":             {servers: "unstamped", freeze: 3, needsForget: true},
		"freeze, topic":                 {servers: "real", freeze: 3, topicClock: "own"},
		"step, topic":                   {servers: "ros", speed: 2, step: 1, topicClock: "shared"},
		"late, topic steps":             {servers: "ros", speed: 2, delay: 1, growth: 1, topicClock: "stepping"},
		"swaying speed":                 {servers: simulated, speed: 1, sway: 0.4},
		"late, slow":                    {servers: simulated, delay: 2, growth: 1, speed: 0.7},
		"late, paused":                  {servers: simulated, delay: 2, growth: 1, speed: 1, freeze: 3},
		"slowly late, fast":             {servers: simulated, delay: 2, growth: 0.15, speed: 1.2},
		"late, very fast":               {servers: simulated, delay: 2, growth: 0.5, speed: 2},
	}
	for name, c := range cases {
		for server := range strings.FieldsSeq(c.servers) {
			for seed := range uint64(32) {
				if err := c.run(server, seed); err != nil {
					t.Errorf("%s, %s, seed %d: %v", name, server, seed, err)
				}
			}
		}
	}
}

func TestDriftDuringLongSilenceIsNoDelay(t *testing.T) {
	r := newAskedRobot(true)
	for _, start := range []float64{0, 7200} {
		for i := range 50 {
			now := start + float64(i)/10
			r.sendAll(now*(1-2e-4), now)
			r.reply(now, now)
		}
	}
	if !r.sees() {
		t.Error("a new scan is not current")
	}
}

func TestLastingDelayIsNoDrift(t *testing.T) {
	r := newAskedRobot(false)
	for i := range 36_000 {
		now := float64(i) / 10
		delay := min(1, max(0, now-5)/2)
		r.send(&r.base, now, now)
		r.send(&r.scanner, now-delay, now)
		if delay == 1 && r.sees() {
			t.Fatalf("after %.0f s, a scan of 1 s ago is current", now)
		}
	}
}
