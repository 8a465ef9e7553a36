package simdriver

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim"
)

func newPlannerEndpoint(b *binding) endpoint { return &plannerEndpoint{binding: b} }

// Like Player's vfh, an avoider refuses ENABLE and GET_WAYPOINTS.
var avoiderServices = map[player.Interface]service{
	player.InterfacePosition2D: {
		make:     func(b *binding) endpoint { return &avoiderEndpoint{positionEndpoint{binding: b}} },
		commands: services[player.InterfacePosition2D].commands,
		requests: services[player.InterfacePosition2D].requests,
	},
	player.InterfacePlanner: {make: newPlannerEndpoint, commands: []uint8{iface.CmdPlannerGoal}},
}

var wavefrontServices = map[player.Interface]service{
	player.InterfacePlanner: {make: newPlannerEndpoint, commands: []uint8{iface.CmdPlannerGoal}, requests: []uint8{iface.ReqPlannerGetWaypoints, iface.ReqPlannerEnable}},
}

func poseOf(p iface.Pose2D) sim.Pose { return sim.Pose{X: p.Px, Y: p.Py, A: p.Pa} }

// avoiderEndpoint is an avoider's position2d: the base, with position commands as goals.
type avoiderEndpoint struct{ positionEndpoint }

// announce marks the pose of a localizer as the true one.
func (e *avoiderEndpoint) announce() {
	if e.standIn.input.localizes() {
		(&truthEndpoint{e.positionEndpoint}).announce()
	} else {
		e.positionEndpoint.announce()
	}
}

// publish also reports a goal that was given up as a stall, because position2d has no other way.
func (e *avoiderEndpoint) publish(now float64) {
	e.measure()
	if e.standIn.input.localizes() {
		e.state.Pos = pose2D(e.model.Global())
	} else {
		e.correct()
	}
	e.state.Stall |= uint8(flag(e.guide.refused))
	e.send(iface.DataPosition2DState, now, &e.state)
}

func (e *avoiderEndpoint) handle(c *server.Call) {
	switch cmd := c.Payload.(type) {
	case *iface.Position2DCmdPos:
		e.guide.start(poseOf(cmd.Pos))
		return
	case *iface.Position2DCmdVel, *iface.Position2DCmdCar:
		if !e.guide.done { // an arrival stays reported
			e.guide.cancel()
		}
	}
	e.positionEndpoint.handle(c)
}

// plannerEndpoint serves a guide as planner.
type plannerEndpoint struct {
	*binding
	state iface.PlannerData
}

// publish reports a goal that has failed or ended as neither valid nor done.
func (e *plannerEndpoint) publish(now float64) {
	g := e.guide
	e.state = iface.PlannerData{
		Valid: uint8(flag(g.active || g.done)), Done: uint8(flag(g.done)), Pos: pose2D(g.pose()), Goal: pose2D(g.goal),
	}
	if !g.plans() { // Player's vfh has no waypoints, and is done before its first goal
		e.state.WaypointIdx = -1
		e.state.WaypointsCount = math.MaxUint32
		e.state.Done = uint8(flag(g.done || !g.hadGoal))
	}
	switch {
	case g.refused:
		e.state.WaypointIdx = iface.PlannerGaveUp
	case g.route != nil && g.active:
		e.state.WaypointsCount = uint32(g.route.Len())
		e.state.WaypointIdx = int32(g.route.Next())
		e.state.Waypoint = pose2D(g.route.Waypoint(g.route.Next()))
	}
	e.send(iface.DataPlannerState, now, &e.state)
}

func (e *plannerEndpoint) handle(c *server.Call) {
	g := e.guide
	switch req, enables := c.Payload.(*iface.PlannerEnableReq); {
	case c.Header.Type == player.Command:
		if cmd, ok := c.Payload.(*iface.PlannerCmd); ok {
			g.start(poseOf(cmd.Goal))
		}
	case c.Header.Subtype == iface.ReqPlannerGetWaypoints:
		c.Ack(g.waypoints())
	case enables:
		if g.disabled = req.State == 0; g.disabled {
			g.halt()
		}
		c.Ack(nil)
	default:
		c.Nack(nil)
	}
}

// waypoints returns the path. It is empty if the goal has failed.
func (g *guide) waypoints() *iface.PlannerWaypointsReq {
	path := &iface.PlannerWaypointsReq{}
	if g.route != nil {
		path.WaypointsDistance = g.route.Length(0)
		for i := range g.route.Len() {
			path.Waypoints = append(path.Waypoints, pose2D(g.route.Waypoint(i)))
		}
	}
	return path
}
