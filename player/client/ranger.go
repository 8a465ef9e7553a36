package client

import (
	"callboard/player"
	"callboard/player/iface"
)

// needsGeometryFirst reports whether a device may be a ranger of Stage. Stage answers the request for
// the configuration from the first sensor, and crashes if there is none. The geometry lists the sensors.
// Other drivers may list no sensors and still have a configuration.
func (d *device) needsGeometryFirst() bool {
	mayBeStage := d.Driver == "stage" || d.Driver == "passthrough" || d.Driver == ""
	return d.Interf == player.InterfaceRanger && mayBeStage
}

// askDescription requests the geometry and configuration of a device that has just been opened.
func (s *session) askDescription(d *device) {
	if d.needsGeometryFirst() {
		s.addTask(d, d.Addr, iface.ReqRangerGetGeom).precedesConfig = true
		return
	}
	for _, subtype := range geometryRequests[d.Interf] {
		s.addTask(d, d.Addr, subtype)
	}
}

// askDeferredConfigs requests the configuration of each ranger whose geometry has arrived or was refused.
func (s *session) askDeferredConfigs() {
	for _, t := range s.setup.tasks {
		d := t.device
		isAnswered := d.Geometry != nil || t.refused
		if !t.precedesConfig || !isAnswered {
			continue
		}
		t.precedesConfig = false
		if d.Geometry != nil && len(d.Geometry.Elements) == 0 {
			s.warn(id(d.Addr), d.Interf, iface.ReqRangerGetConfig,
				"ranger has no sensors; add a sensor block to its Stage model, or remove the device", "device", d.Addr.String())
			continue
		}
		s.addTask(d, d.Addr, iface.ReqRangerGetConfig)
	}
}
