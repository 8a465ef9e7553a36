package pilot

import (
	"context"
	"sync/atomic"

	"callboard/bridge/drive/planners"
	"callboard/player"
	"callboard/player/iface"
)

// wakeBusyPlanners opens those of some guides that are dormant and yet have a path, so that a
// recall ends their goals. Unlike Player, Callboard's own server does not show that a driver runs.
func (l *link) wakeBusyPlanners(ctx context.Context, guides *planners.Set, base player.Addr, devices []player.Addr) error {
	if !l.pilot.server.Connection.Native() {
		return nil
	}
	for _, device := range devices {
		if device.Interf != player.InterfacePlanner || !guides.Dormant(device) {
			continue
		}
		isBusy, err := l.hasPath(ctx, device, base)
		if err == nil && isBusy {
			guides.AssumeGoal(device)
			err = l.Wake(ctx, device)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasPath asks a planner for its waypoints. The simulator answers in order, so this waits only for a
// later request to the base. A real planner behind a gateway would not answer until it is started.
func (l *link) hasPath(ctx context.Context, planner, base player.Addr) (bool, error) {
	var hasWaypoints atomic.Bool
	request := player.Header{Addr: planner, Type: player.Request, Subtype: iface.ReqPlannerGetWaypoints}
	empty, _ := iface.Append(nil, &iface.PlannerWaypointsReq{}) // only numbers
	err := l.pilot.server.Connection.Pass(request, empty, func(h player.Header, body []byte, err error) {
		var path iface.PlannerWaypointsReq
		isPath := err == nil && h.Type == player.Ack && iface.Decode(body, &path) == nil
		hasWaypoints.Store(isPath && len(path.Waypoints) > 0)
	})
	if err == nil {
		err = planners.Drain(ctx, l, base)
	}
	return hasWaypoints.Load(), err
}
