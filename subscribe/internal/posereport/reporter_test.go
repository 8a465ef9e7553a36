package posereport

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

func TestACommandEndsParking(t *testing.T) {
	var reports []proximity.Report
	reporter := Reporter{Name: "r1", Config: new(proximity.Config), Parking: new(Parking)}
	reporter.Send = func(r proximity.Report) { reports = append(reports, r) }
	var robot *view.Robot
	robot = view.NewRobot(func(a *view.Arrival) {
		if reporter.Take(robot, a, view.Moment{Epoch: 1, Time: 1e6}, 1e6) {
			reporter.ReportPose(nil)
		}
	})
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	robot.Arrive(player.Reading{Device: base, Time: 1, Payload: &iface.Position2DData{}})
	reporter.ReviewParking()
	if len(reports) != 1 || !reports[0].Parked {
		t.Fatalf("got %+v, want one parked pose", reports)
	}
	reporter.Parking.Command(true)
	reporter.ReviewParking()
	if len(reports) != 2 || !reports[1].Unparked {
		t.Errorf("got %+v, want a second report that ends the parking", reports)
	}
}
