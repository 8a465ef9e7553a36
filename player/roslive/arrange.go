package roslive

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/player"
	"callboard/player/deadline"
	"callboard/player/internal/rosmsg"
)

const (
	// A new connection is surveyed before it has robots, because each new sensor restarts a session.
	leastSurvey = 300 * time.Millisecond
	mostSurvey  = 2 * time.Second
	arrangeStep = 50 * time.Millisecond // between layouts

	// A bridge can miss static transforms. A new subscription brings them again.
	firstRefetch  = time.Second
	lastRefetch   = 16 * time.Second
	alwaysRefetch = 2 // times, because a missing transform need not show
)

// maintain keeps the robots up to date until ctx ends.
func (l *link) maintain(ctx context.Context) {
	deadline.Pause(ctx, leastSurvey)
	for ctx.Err() == nil && time.Since(l.conn.opened) < mostSurvey && l.awaitsSensors() {
		deadline.Pause(ctx, arrangeStep)
	}
	l.markOutdated()
	var robots []rosmsg.LiveRobot
	pause := firstRefetch
	refetch := time.NewTimer(pause)
	defer refetch.Stop()
	for refetches := 0; ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-l.outdated:
			robots = l.arrange(ctx, robots)
			deadline.Pause(ctx, arrangeStep)
		case <-refetch.C:
			l.refetchStatic(refetches < alwaysRefetch)
			refetches++
			pause = min(2*pause, lastRefetch)
			refetch.Reset(pause)
		}
	}
}

// awaitsSensors reports whether the bridge has listed nothing yet, or a sensor that may
// have a publisher has sent nothing.
func (l *link) awaitsSensors() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.topics) == 0 || slices.ContainsFunc(l.topics, func(t *topic) bool {
		publishers, _, known := l.conn.Nodes(t.name)
		return t.mapped.IsAwaited() && (!known || len(publishers) > 0)
	})
}

func (l *link) refetchStatic(always bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.topics {
		if t.mapped.IsStatic() && (always || l.unmounted) {
			_ = l.conn.Unsubscribe(t.channel) // a failed write ends the connection
			l.subscribe(t)
		}
	}
}

// arrange brings the ports in line with the survey. It takes the earlier layout's robots, and
// returns the present one's.
func (l *link) arrange(ctx context.Context, robots []rosmsg.LiveRobot) []rosmsg.LiveRobot {
	l.mu.Lock()
	defer l.mu.Unlock()
	isNew := l.live.Outdated()
	if isNew {
		robots = l.live.Arrange()
		l.logWarnings()
	}
	named, failure := l.name(robots)
	ports := map[string]*port{}
	l.byPort = map[uint32]*port{}
	l.unmounted = false
	for name, robot := range named {
		p, err := l.serve(ctx, name, robot)
		if err != nil {
			l.source.noteProblem(name, fmt.Sprintf("%s cannot be served: %v", name, err))
			continue
		}
		ports[name] = p
		l.byPort[robot.Port] = p
		l.unmounted = l.unmounted || slices.ContainsFunc(robot.Devices, lacksMount)
	}
	earlier := l.ports
	l.ports = ports
	reports := map[string]Report{}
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
		l.source.setPorts(ports, reports)
	}
	for name, p := range earlier {
		if ports[name] != p {
			p.stop()
		}
		if ports[name] == nil {
			p.drive.Disconnected()
		}
	}
	return robots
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

// name returns the robots to serve by their names. Config.Robot stands for the robot that it stood
// for before, or the one of that name, or the only one.
func (l *link) name(robots []rosmsg.LiveRobot) (map[string]*rosmsg.LiveRobot, error) {
	named := map[string]*rosmsg.LiveRobot{}
	var names []string
	for i := range robots[:min(len(robots), maxRobots)] {
		named[robots[i].Name] = &robots[i]
		names = append(names, robots[i].Name)
	}
	if len(robots) > maxRobots {
		l.source.noteProblem("robots", fmt.Sprintf("the bridge has more than %d robots, and the rest are skipped", maxRobots))
	}
	wanted := l.source.config.Robot
	switch {
	case wanted == "":
		return named, nil
	case named[wanted] != nil:
		l.chosen = wanted
	case len(robots) == 1:
		l.chosen = robots[0].Name
	case named[l.chosen] == nil || len(named[l.chosen].Devices) == 0:
		return nil, fmt.Errorf("the bridge has several robots (%.200s); set robot to one of them, or leave it out", strings.Join(names, ", "))
	}
	return map[string]*rosmsg.LiveRobot{wanted: named[l.chosen]}, nil
}

// serve returns a port with the robot's present devices.
func (l *link) serve(ctx context.Context, name string, robot *rosmsg.LiveRobot) (p *port, err error) {
	if p = l.ports[name]; p == nil || !p.fits(robot) {
		if p, err = l.newPort(ctx, robot, l.source.Drive(name)); err != nil {
			return nil, err
		}
	}
	topics := map[uint16]*player.Device{}
	for _, m := range robot.Topics {
		t := l.topics[m.Device.Index]
		description := m.Device.Annotation.Topic
		if l.source.config.SensorsOnly {
			break
		}
		if p.topics[t.index] == nil { // the server keeps the first description
			description.Problem = t.problem
			if t.definition != nil {
				description.Definition = t.definition.Definition()
			}
		}
		topics[t.index] = m.Device
	}
	if err := p.provide(robot.Devices, topics); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

// reviewDrive connects a robot's Drive, unless its velocities would move another robot too.
// It returns a warning in that case.
func (l *link) reviewDrive(name string, p *port, robot *rosmsg.LiveRobot, existed bool) (warnings []string) {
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
	if base := player.Base(robot.Devices); base != nil {
		odometry = p.sensors[local(base.Addr)]
	}
	p.drive.Review(l.conn, p.namespace, odometry)
	return warnings
}

func (l *link) report(robot *rosmsg.LiveRobot, warnings []string) Report {
	report := Report{Warnings: slices.Concat(l.warnings, warnings)}
	drive := l.source.config.Drive
	for _, m := range robot.Topics {
		t := l.topics[m.Device.Index]
		row := TopicReport{Topic: t.name, Type: t.messageType, Use: string(m.Use)}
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
