package experiment

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/subscribe"
)

// mayPublish reports whether robots may join those that a trial judges.
func (c *Config) mayPublish() bool {
	return c.Controller != "" && c.Player == nil && c.Recording == nil
}

// deliverPublished passes on what the controller has published since the last step. Those readings
// precede the next step's own and share its time, so a query's ticks see them as the trial's do.
func (t *trial) deliverPublished() {
	controller := t.client()
	if controller == nil {
		return
	}
	arrival := t.stepEnd()
	now := float64(arrival) / 1e6
	for _, p := range controller.DeliverPublished(now) {
		d := p.Device
		if played, isPlayback := t.source.(*playback); isPlayback {
			played.replace(d)
		}
		if p.NewRobot {
			t.published = append(t.published, d.Robot)
			t.recordAt(arrival, d, recording.Record{Kind: recording.Up, Devices: []*player.Device{d}, Header: player.Header{Timestamp: now}})
		}
		robot := t.indexOf(d.Robot)
		if p.NewDevice && !p.NewRobot {
			t.judge.changed(robot, d)
			t.recordAt(arrival, d, recording.Record{Kind: recording.Known, Device: d, Header: player.Header{Timestamp: now}})
		}
		t.err = cmp.Or(t.err, t.digest.add(robot, p.Reading))
		t.judge.arrive(robot, p.Reading, arrival)
		h := player.Header{Addr: d.Addr, Type: player.Data, Subtype: p.Subtype, Timestamp: p.Time}
		t.recordAt(arrival, d, recording.Record{Kind: recording.Data, Device: d, Header: h, Payload: p.Payload})
	}
	for _, d := range controller.EndOutdatedEvents() {
		t.judge.changed(t.indexOf(d.Robot), d)
		t.recordAt(arrival, d, recording.Record{Kind: recording.Known, Device: d, Header: player.Header{Timestamp: now}})
	}
}

// share implements lockstep.Config.Share. Rules and measures select a published robot as any
// other, as at a broker and in a query.
func (t *trial) share(robot string, devices []*player.Device, clients *subscribe.Session) bool {
	i := t.indexOf(robot)
	if t.judge.query == nil {
		return false
	}
	if i == len(t.judge.robots) {
		t.judge.addRobot(t.clips, robot, devices[0].World, devices, float64(t.stepEnd())/1e6)
	}
	t.judge.hasClients = true
	return t.judge.robots[i].Core().Share(clients)
}

func (t *trial) recordAt(arrival int64, d *player.Device, record recording.Record) {
	if t.recording != nil {
		record.Logged = time.UnixMicro(arrival)
		t.recording.write(d, record)
	}
}

// robotNames returns the simulated robots, then the published ones. That is the order of the judge's.
func (t *trial) robotNames() []string { return slices.Concat(t.source.Robots(), t.published) }

// indexOf returns a robot's index in robotNames.
func (t *trial) indexOf(name string) int {
	if t.indexes == nil {
		t.indexes = map[string]int{}
		for i, simulated := range t.source.Robots() {
			t.indexes[simulated] = i
		}
	}
	if _, found := t.indexes[name]; !found { // it has just joined
		t.indexes[name] = len(t.indexes)
	}
	return t.indexes[name]
}

// checkSelection reports the patterns that matched no robot of a trial that has ended. New
// cannot do that if the controller may publish robots.
func (t *trial) checkSelection(r *Result) error {
	if !t.config.mayPublish() {
		return nil
	}
	names := t.robotNames()
	r.Warnings = append(r.Warnings, unusedRules(t.config, names)...)
	r.Warnings = append(r.Warnings, patternWarnings(t.config, names)...)
	return checkPatterns(t.config, names)
}

// unusedRules warns of each pattern of the scenario's rules that matches no robot.
func unusedRules(c *Config, robots []string) []string {
	return warningTexts(c.Scenario.Config.UnusedRules(robots))
}
