package bridge

import (
	"context"
	"maps"
	"slices"
	"sync"

	"callboard/bridge/clientapi"
	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/foxglove"
	"callboard/bridge/extensions/ros/rosbridge"
	"callboard/bridge/extensions/ros/rosgraph"
	"callboard/bridge/extensions/ros/roslive"
	"callboard/bridge/push"
	"callboard/bridge/robots"
	"callboard/bridge/robots/members"
	"callboard/bridge/robots/rosrobot"
	"callboard/internal/wake"
	"callboard/player"
)

// rosSource is the connection to the bridge of one [[ros]].
type rosSource struct {
	*roslive.Source
	table config.ROS
	poses map[string]roslive.PoseSetting
	bases map[string]string
	stop  func() // ends it and waits; nil: it does not run. Guarded by Bridge.reloading.
}

// rosSources runs the sources of the current settings. Bridge.reloading guards it.
type rosSources struct {
	ctx     context.Context // nil unless the broker runs
	changed chan struct{}   // holds one: a bridge may have other robots
}

// ROSConfig returns the configuration for reading the bridge of a [[ros]], without driving.
func ROSConfig(c *config.Config, table config.ROS) roslive.Config {
	poses := map[string]roslive.PoseSetting{}
	bases := map[string]string{}
	for name, r := range c.Robots {
		setting := roslive.PoseSetting{Topic: r.PoseTopic, Localized: r.PoseSource == player.SourceLocalize.String()}
		isOwn := name == table.Robot || table.Robot == "" && !isConfigured(c, name)
		if isOwn && setting != (roslive.PoseSetting{}) {
			poses[name] = setting
		}
		if isOwn && r.Base != "" {
			bases[name] = r.Base
		}
	}
	return roslive.Config{Address: table.Address, Robot: table.Robot, Namespace: table.Namespace, TLS: table.TLS, Poses: poses, Bases: bases}
}

// isConfigured reports whether a [[player]] or [[ros]] names a robot.
func isConfigured(c *config.Config, robot string) bool {
	return slices.ContainsFunc(c.Players, func(p config.Player) bool {
		return (p.ROS == nil || p.ROS.Robot != "") && slices.Contains(p.Names(), robot)
	})
}

// prepare returns the settings for a configuration with the robots that its bridges have now. They
// share the unchanged sources of old, which is nil at startup.
func (b *Bridge) prepare(c *config.Config, old *settings) (*settings, error) {
	if old == nil {
		old = &settings{Config: &config.Config{}}
	}
	if len(c.ROS) == 0 {
		return newSettings(c, old.ports)
	}
	sources := map[string]*rosSource{}
	for _, table := range c.ROS {
		sources[table.Address] = b.rosSource(c, table, old.ros[table.Address])
	}
	c, refused := c.WithROSRobots(foundRobots(sources), old.Players)
	next, err := newSettings(c, old.ports)
	if err != nil {
		return nil, err
	}
	next.ros = sources
	next.refused = refused
	for _, text := range refused {
		if !slices.Contains(old.refused, text) {
			b.config.Logger.Warn("cannot read a ROS robot", "problem", text)
		}
	}
	return next, nil
}

func foundRobots(sources map[string]*rosSource) map[string][]string {
	found := map[string][]string{}
	for address, s := range sources {
		found[address] = s.Names()
	}
	return found
}

// rosSource returns old if its configuration is unchanged, or else a new source.
func (b *Bridge) rosSource(c *config.Config, table config.ROS, old *rosSource) *rosSource {
	reading := ROSConfig(c, table)
	if old != nil && old.table == table && maps.Equal(old.poses, reading.Poses) && maps.Equal(old.bases, reading.Bases) {
		return old
	}
	if old != nil && old.table.Robot == "" {
		reading.Known = old.Names()
	}
	reading.Drive = roslive.DriveConfig{Output: table.Output, Input: table.Input, OutputType: table.OutputType}
	reading.Dial = b.config.host().Dial
	reading.Types = b.config.Types
	reading.Logger = b.config.Logger
	reading.Changed = func() {
		wake.Signal(b.ros.changed)
	}
	next := &rosSource{Source: roslive.New(reading), table: table, poses: reading.Poses, bases: reading.Bases}
	if old != nil {
		identities, _ := old.Identities()
		for robot, identity := range identities {
			_ = next.Remember(robot, identity) // it has just been encoded
		}
	}
	return next
}

// rosBridges returns the bridges of the current settings.
func (b *Bridge) rosBridges() (all []members.Bridge) {
	for _, s := range b.settings.Load().ros {
		all = append(all, members.Bridge{Address: s.table.Address, Robot: s.table.Robot, World: s.table.World, Source: s.Source})
	}
	return all
}

// runROS reads the bridges, and adds their robots as they appear, until ctx ends.
func (b *Bridge) runROS(ctx context.Context) {
	b.reloading.Lock()
	b.ros.ctx = ctx
	b.switchSources(&settings{}, b.settings.Load())
	b.reloading.Unlock()
	for ctx.Err() == nil {
		select {
		case <-b.ros.changed:
			b.reviewROSRobots()
		case <-ctx.Done():
		}
	}
	b.reloading.Lock()
	defer b.reloading.Unlock()
	b.ros.ctx = nil
	b.switchSources(b.settings.Load(), &settings{})
}

func (b *Bridge) reviewROSRobots() {
	b.reloading.Lock()
	defer b.reloading.Unlock()
	if l := b.newest; l != nil && l.robots != nil {
		l.robots.Memory().NoteChange()
	}
	old := b.settings.Load()
	next, refused := old.WithROSRobots(foundRobots(old.ros), old.Players)
	sameRobot := func(p, q config.Player) bool { return p.Address == q.Address && p.Robot == q.Robot }
	if slices.EqualFunc(next.Players, old.Players, sameRobot) && slices.Equal(refused, old.refused) {
		return
	}
	if err := b.apply(old.Config); err != nil {
		b.config.Logger.Error("cannot add the robots of a ROS bridge", "error", err)
	}
}

// switchSources stops the sources that only old has, and starts those of next.
func (b *Bridge) switchSources(old, next *settings) {
	for address, s := range old.ros {
		if next.ros[address] != s && s.stop != nil {
			s.stop()
		}
	}
	for _, s := range next.ros {
		if s.stop != nil || b.ros.ctx == nil {
			continue
		}
		ctx, cancel := context.WithCancel(b.ros.ctx)
		var running sync.WaitGroup
		running.Go(func() { _ = s.Run(ctx) }) // it ends only with ctx
		s.stop = func() {
			cancel()
			running.Wait()
		}
	}
}

// sourceOf returns the source of a ROS robot, or nil.
func (s *settings) sourceOf(p config.Player) *rosSource {
	if p.ROS == nil {
		return nil
	}
	return s.ros[p.ROS.Address]
}

// attach makes a server read and drive its robot through the source.
func (s *rosSource) attach(server *robots.Server, refused func() []string) {
	server.ROSSource = s.Source
	server.Dial = s.Dialer(server.Robot)
	server.Drive = func(robot string) robots.Drive { return s.Drive(robot) }
	server.ROS = func(robot string) *rosrobot.Report {
		report := s.Report(robot)
		report.Warnings = append(report.Warnings, refused()...)
		return report
	}
}

// addROSDialects lets ROS programs and Foxglove connect to the server of the clients.
func (b *Bridge) addROSDialects(server *push.Config) {
	usesProximity := func(condition string) bool {
		program, problem := b.settings.Load().compiler.Condition(condition)
		return problem == nil && program.UsesProximity()
	}
	schema := func(expression string) map[string]any { return b.settings.Load().compiler.JSONSchema(expression) }
	graph := rosgraph.New(rosgraph.Config{Broker: server.Broker, World: b.plan, Grid: b.grid, UsesProximity: usesProximity, Logger: server.Logger})
	server.Dialects = map[string]clientapi.Dialect{
		"/rosbridge": rosbridge.New(graph, server.MaxSubscriptions),
		"/foxglove":  foxglove.New(graph, "callboard "+server.ID, server.MaxSubscriptions, schema),
	}
	server.RunDialects = func(ctx context.Context) { _ = graph.Run(ctx) } // it ends only with ctx
}
