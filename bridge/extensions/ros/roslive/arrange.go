package roslive

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/robots/rosrobot"
	"callboard/internal/deadline"
	"callboard/player"
)

const (
	// A new connection is surveyed before it has robots, because each new sensor restarts a session.
	leastSurvey  = 300 * time.Millisecond
	mostSurvey   = 2 * time.Second
	mostSettling = 10 * time.Second      // see Config.Settle
	arrangeStep  = 50 * time.Millisecond // between layouts

	// A bridge can miss static transforms. A new subscription brings them again.
	firstRefetch  = time.Second
	lastRefetch   = 16 * time.Second
	alwaysRefetch = 2 // times, because a missing transform need not show
)

// maintain keeps the robots up to date until ctx ends.
func (l *link) maintain(ctx context.Context) {
	deadline.Pause(ctx, leastSurvey)
	for ctx.Err() == nil && l.isSurveying() {
		deadline.Pause(ctx, arrangeStep)
	}
	l.mu.Lock()
	if l.source.link == l {
		l.ctx = ctx
	}
	l.mu.Unlock()
	l.markOutdated()
	pause := firstRefetch
	refetch := time.NewTimer(pause)
	defer refetch.Stop()
	reviews := time.NewTicker(pingPeriod)
	defer reviews.Stop()
	for refetches := 0; ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-l.outdated:
			l.mu.Lock()
			l.rearrange()
			l.mu.Unlock()
			deadline.Pause(ctx, arrangeStep)
		case <-reviews.C:
			l.reviewDeliveries()
		case <-refetch.C:
			l.refetchStatic(refetches < alwaysRefetch)
			refetches++
			pause = min(2*pause, lastRefetch)
			refetch.Reset(pause)
		}
	}
}

// isSurveying reports whether it is too early to serve robots.
func (l *link) isSurveying() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	age := time.Since(l.conn.opened)
	isMeasured := l.conn.quickest.Load() != 0 // otherwise the connection ends after deadAfter
	isDiscovering := time.Since(l.listedAt) < l.source.config.Settle && age < mostSettling
	return !isMeasured || isDiscovering || age < mostSurvey && l.awaitsSensors()
}

// awaitsSensors reports whether the bridge has listed nothing yet, or a sensor that may
// have a publisher has sent nothing. The first graph of foxglove_bridge 3 is empty.
func (l *link) awaitsSensors() bool {
	return len(l.topics) == 0 || slices.ContainsFunc(l.topics, func(t *topic) bool {
		publishers, subscribers, _ := l.conn.Nodes(t.name)
		return t.mapped.IsAwaited() && (len(publishers) > 0 || len(subscribers) == 0)
	})
}

func (l *link) refetchStatic(always bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.topics {
		if t.mapped.IsStatic() && (always || l.unmounted) {
			l.resubscribe(t)
		}
	}
}

// rearrange brings the ports in line with the survey, once that has ended. It requires mu.
func (l *link) rearrange() {
	if l.ctx == nil {
		return
	}
	isNew := l.live.Outdated()
	named, failure := l.layOut()
	isNew = isNew || l.live.Outdated()
	if l.live.Outdated() { // by the pose setting of the chosen robot
		named, failure = l.layOut()
	}
	if isNew {
		l.logWarnings()
	}
	ports := map[string]*port{}
	l.byPort = map[uint32]*port{}
	l.unmounted = false
	for name, robot := range named {
		if robot.IsAway() {
			continue
		}
		p, err := l.serve(l.ctx, name, l.withForeignTopics(name, robot))
		if err != nil {
			l.source.noteProblem(name, fmt.Sprintf("%s cannot be served: %v", name, err))
			continue
		}
		ports[name] = p
		l.byPort[robot.Port] = p
		l.unmounted = l.unmounted || robot.AwaitsStatic || slices.ContainsFunc(robot.Devices, lacksMount)
	}
	earlier := l.ports
	l.ports = ports
	reports := map[string]rosrobot.Report{}
	for name, p := range ports {
		reports[name] = l.report(named[name], l.reviewDrive(name, p, named[name], earlier[name] != nil))
	}
	for _, t := range l.topics {
		if isNew && t.followed {
			l.follow(t)
		}
	}
	if failure != nil {
		l.source.setFailure(failure)
	} else {
		_, simulated := l.conn.Time()
		l.source.setPorts(ports, reports, identitiesOf(named), simulated)
	}
	for name, p := range earlier {
		if ports[name] != p {
			p.stop()
		}
		if ports[name] == nil {
			p.drive.Disconnected()
		}
	}
}

// layOut renews the layout if it is outdated, and names its robots.
func (l *link) layOut() (map[string]*toplayer.LiveRobot, error) {
	if l.live.Outdated() {
		l.robots = l.live.Arrange()
	}
	named, err := l.name(l.robots)
	if config := &l.source.config; config.Robot != "" && err == nil {
		l.live.SetPose(l.chosen, config.Poses[config.Robot])
	}
	return named, err
}

// identitiesOf returns the identities of the robots that stay while they are away.
func identitiesOf(named map[string]*toplayer.LiveRobot) map[string]toplayer.Identity {
	all := map[string]toplayer.Identity{}
	for name, robot := range named {
		if len(robot.Devices)+len(robot.Identity.Sensors) > 0 || isDefinite(robot.Identity) {
			all[name] = robot.Identity
		}
	}
	return all
}

func lacksMount(d *player.Device) bool { return d.Annotation.Unreported&player.UnreportedMount != 0 }

func (l *link) logWarnings() {
	known := l.warnings
	l.warnings = l.live.Warnings()
	for i, text := range l.warnings {
		if name := l.source.config.Robot; name != "" {
			text = strings.ReplaceAll(text, "[robot.robot", "[robot."+name)
			l.warnings[i] = text
		}
		if !slices.Contains(known, text) {
			l.source.log.Warn("problem with the topics of a ROS bridge", "problem", text)
		}
	}
}

// serve returns a port with the robot's present devices.
func (l *link) serve(ctx context.Context, name string, robot *toplayer.LiveRobot) (p *port, err error) {
	if p = l.ports[name]; p == nil || !p.fits(robot) {
		if p, err = l.newPort(ctx, robot, l.source.Drive(name)); err != nil {
			return nil, err
		}
		if earlier := l.ports[name]; earlier != nil && earlier.namespace == p.namespace {
			p.open = maps.Clone(earlier.open) // so the last message of an event topic waits for the next session
		}
	}
	topics := map[uint16]*player.Device{}
	for _, m := range robot.Topics {
		t := l.topics[m.Device.Index]
		if l.source.config.SensorsOnly {
			break
		}
		switch {
		case t.isReplaced():
		case p.needsDescription(m.Device): // otherwise the server keeps the one that it has
			topics[t.index] = l.describe(t, *m.Device)
		default:
			topics[t.index] = m.Device
		}
	}
	if err := p.provide(robot.Devices, topics); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

// describe returns a copy of a topic's device, with its definition or problem.
func (l *link) describe(t *topic, device player.Device) *player.Device {
	description := *device.Annotation.Topic
	description.Problem = cmp.Or(t.problem, l.typeConflict(t))
	if t.definition != nil {
		description.Definition = t.definition.Definition()
	}
	device.Annotation.Topic = &description
	return &device
}

// reviewDrive connects a robot's Drive, unless its velocities would move another robot too.
// It returns a warning in that case.
func (l *link) reviewDrive(name string, p *port, robot *toplayer.LiveRobot, existed bool) (warnings []string) {
	output := l.source.config.Drive.Output
	for otherName, other := range l.ports {
		if output == "" || other == p || resolveTopic(other.namespace, output) != resolveTopic(p.namespace, output) {
			continue
		}
		warnings = []string{fmt.Sprintf("%s and %s would share the output %s; use a relative name, and a namespace for each robot", name, otherName, output)}
		l.source.noteProblem("output", "several robots would share the output "+output+", so those that are new are not driven")
		if !existed || p.drive.Refusal() == errDisconnected {
			return warnings
		}
	}
	odometry := ""
	if base := p.drive.base(robot.Devices); base != nil {
		odometry = p.sensors[local(base.Addr)]
	}
	p.drive.Review(l.conn, p.namespace, odometry)
	return warnings
}

func (l *link) report(robot *toplayer.LiveRobot, warnings []string) rosrobot.Report {
	report := rosrobot.Report{Namespace: robot.Namespace, Warnings: slices.Concat(l.warnings, warnings)}
	if c := &l.source.config; c.Robot != "" && c.Robot != robot.Name && c.Namespace == "" && robot.Namespace != "/" {
		report.Warnings = append(report.Warnings, fmt.Sprintf("%s stands for the robot in %s, which was the only one; to confirm that, set namespace = %[2]q in [[ros]]", c.Robot, robot.Namespace))
	}
	drive := l.source.config.Drive
	for _, m := range robot.Topics {
		t := l.topics[m.Device.Index]
		row := rosrobot.TopicReport{Topic: t.name, Type: t.messageType, Use: string(m.Use), Frame: m.Frame}
		switch {
		case m.Sensor != nil:
			row.Device = m.Sensor.Addr.String()
		case t.name == resolveTopic(robot.Namespace, drive.Output):
			row.Use = "output"
		case t.name == resolveTopic(robot.Namespace, drive.Input):
			row.Use = "input"
		default:
			row.Reason = m.Reason
		}
		report.Topics = append(report.Topics, row)
	}
	return report
}
