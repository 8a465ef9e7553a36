package view

import (
	"callboard/player"
	"callboard/player/iface"
)

// WSN is a packet of a node of a sensor network.
type WSN struct {
	NodeID       int     `expr:"node_id" doc:"the node's id"`
	NodeType     int     `expr:"node_type" doc:"the node's type"`
	NodeParentID int     `expr:"node_parent_id" doc:"the parent node's id"`
	Light        float64 `expr:"light" doc:"light"`
	Mic          float64 `expr:"mic" doc:"loudness"`
	AccelX       float64 `expr:"accel_x" doc:"acceleration"`
	AccelY       float64 `expr:"accel_y" doc:"acceleration"`
	AccelZ       float64 `expr:"accel_z" doc:"acceleration"`
	MagnX        float64 `expr:"magn_x" doc:"magnetic field"`
	MagnY        float64 `expr:"magn_y" doc:"magnetic field"`
	MagnZ        float64 `expr:"magn_z" doc:"magnetic field"`
	Temperature  float64 `expr:"temperature" doc:"temperature"`
	Battery      float64 `expr:"battery" doc:"the battery voltage"`
	Stamp
}

func (w *WSN) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.WSNData)
	if !ok {
		return false
	}
	p := &d.DataPacket
	// mica2, phidgetAcc, rcore_xbridge and accel_calib send -1 for a missing sensor.
	*w = WSN{
		NodeID: int(d.NodeID), NodeType: int(d.NodeType), NodeParentID: int(d.NodeParentID),
		Light:       measured(p.Light, -1),
		Mic:         measured(p.Mic, -1),
		AccelX:      float64(p.AccelX),
		AccelY:      float64(p.AccelY),
		AccelZ:      float64(p.AccelZ),
		MagnX:       measured(p.MagnX, -1),
		MagnY:       measured(p.MagnY, -1),
		MagnZ:       measured(p.MagnZ, -1),
		Temperature: float64(p.Temperature),
		Battery:     measured(p.Battery, -1),
	}
	// -1 °C and -1 g can be real. The boards without a thermometer have no battery
	// sensor either, and only mica2's boards, which measure light, lack the z axis.
	if p.Battery == -1 {
		w.Temperature = measured(p.Temperature, -1)
	}
	if p.Light != -1 {
		w.AccelZ = measured(p.AccelZ, -1)
	}
	return true
}
