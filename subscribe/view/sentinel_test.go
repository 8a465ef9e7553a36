package view

import (
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

// Each payload has the values that the named driver sends. JSON shows NaN and
// infinity as null.
func TestSentinels(t *testing.T) {
	of := func(i player.Interface) *player.Device { return dev(i, 0) }
	ir, gps, power, wifi := of(player.InterfaceIR), of(player.InterfaceGPS), of(player.InterfacePower), of(player.InterfaceWifi)
	planner, wsn, ptz := of(player.InterfacePlanner), of(player.InterfaceWSN), of(player.InterfacePTZ)
	sonar := of(player.InterfaceSonar)
	sonar.Geometry = &player.Geometry{Elements: make([]player.Pose, 2)}
	stageBlobs := of(player.InterfaceBlobfinder)
	stageBlobs.Driver = "stage"
	blob := &iface.BlobfinderData{Blobs: []iface.BlobfinderBlob{{Area: 9}}}
	link := func(unit, level, noise uint32) *iface.WifiData {
		return &iface.WifiData{QualType: unit, Links: []iface.WifiLink{{Level: level, Noise: noise}}}
	}
	for _, c := range []struct {
		name    string
		device  *player.Device
		payload any
		want    string // fields, separated by spaces
	}{
		{"rflex sonar, not fired", sonar, &iface.SonarData{Ranges: []float32{-0.001, 2}}, `"min":2 "nearest":1`},
		{"rflex IR, too close", ir, &iface.IRData{Ranges: []float32{0.5, 0}}, `"min":0`},
		{"IR, negative", ir, &iface.IRData{Ranges: []float32{-1, 0.0078125}}, `"min":0.0078125 "nearest":1`},
		{"garminnmea, no fix", gps, &iface.GPSData{UTME: 16602144, NumSats: 2},
			`"latitude":null "longitude":null "altitude":null "speed":null "course":null "utm_e":null "utm_n":null "hdop":null "err_horz":null "utc":null "num_sats":2`},
		{"garminnmea, fix at Greenwich", gps, &iface.GPSData{Quality: 1, Latitude: 515000000, HDOP: 12},
			`"latitude":51.5 "longitude":0 "speed":0 "hdop":1.2 "vdop":null "err_horz":null "err_vert":null "utm_e":null`},
		{"oceanserver, no voltage", power, &iface.PowerData{Valid: 9, Volts: -1}, `"volts":null "percent":0`},
		{"roomba, discharging", power, &iface.PowerData{Valid: 31, Volts: 14, Watts: -1}, `"volts":14 "watts":-1`},
		{"linuxwifi, dBm", wifi, link(1, 196, 0), `"level":-60 "noise":null "freq":null`},
		{"linuxwifi, from /proc", wifi, link(3, 65476, 65280), `"level":-60 "noise":null`},
		{"linuxwifi, relative", wifi, link(2, 196, 0), `"level":196 "noise":0`},
		{"cmvision", of(player.InterfaceBlobfinder), blob, `"range":null "ranges":[null]`},
		{"stage, touching a blob", stageBlobs, blob, `"range":0`},
		{"wavefront, no goal", planner, &iface.PlannerData{}, `"goal_distance":null "goal_x":null "waypoint_x":null "waypoint_idx":-1`},
		{"wavefront, no path", planner, &iface.PlannerData{Goal: iface.Pose2D{Px: 2}}, `"goal_distance":2 "waypoint_x":null`},
		{"wavefront, to the origin", planner, &iface.PlannerData{Valid: 1, WaypointsCount: 1}, `"goal_x":0 "waypoint_x":0 "waypoint_idx":0`},
		{"vfh", planner, &iface.PlannerData{Valid: 1, WaypointIdx: -1, WaypointsCount: math.MaxUint32}, `"waypoints_count":0 "waypoint_x":null`},
		{"phidgetAcc", wsn, &iface.WSNData{DataPacket: iface.WSNNodeData{Light: -1, Mic: -1, AccelZ: -1, MagnX: -1, MagnY: -1, MagnZ: -1, Temperature: -1, Battery: -1}},
			`"light":null "mic":null "accel_z":-1 "magn_x":null "temperature":null "battery":null`},
		{"mica2, frost", wsn, &iface.WSNData{DataPacket: iface.WSNNodeData{Light: 5, AccelZ: -1, MagnZ: -1, Temperature: -1, Battery: 3}},
			`"accel_z":null "magn_x":0 "magn_z":null "temperature":-1 "battery":3`},
		{"sphereptz", ptz, &iface.PTZData{Pan: -1, Zoom: -1, PanSpeed: -1, TiltSpeed: -1}, `"pan":-1 "zoom":null "panspeed":null "tiltspeed":null`},
		{"PTZ, turning", ptz, &iface.PTZData{Zoom: 1, PanSpeed: -1, TiltSpeed: -1}, `"panspeed":-1`},
		{"p2os arm", of(player.InterfaceActarray), &iface.ActarrayData{Actuators: []iface.ActarrayActuator{{Acceleration: -1, Current: -1}, {Current: -1}}},
			`"accelerations":[null,0] "currents":[null,-1]`},
		{"xsensmt", of(player.InterfaceIMU), &iface.IMUDataState{Pose: iface.Pose3D{Px: -1, Py: -1, Pz: -1, Pyaw: -1}}, `"x":null "z":null "yaw":-1`},
		{"eedhcontroller", of(player.InterfaceLimb), &iface.LimbData{Approach: iface.Point3D{Px: -1, Py: -1, Pz: -1}}, `"approach_x":null`},
	} {
		t.Run(c.name, func(t *testing.T) { wantFields(t, c.device, c.payload, c.want) })
	}
}

func wantFields(t *testing.T, d *player.Device, payload any, want string) {
	t.Helper()
	got := ""
	NewRobot(func(a *Arrival) { got = jsonOf(a.View) }).Arrive(player.Reading{Device: d, Subtype: 1, Payload: payload})
	for field := range strings.FieldsSeq(want) {
		if !strings.Contains(got, field+",") {
			t.Errorf("no %s in %s", field, got)
		}
	}
}
