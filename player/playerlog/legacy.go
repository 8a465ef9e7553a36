package playerlog

import (
	"fmt"

	"callboard/player"
	"callboard/player/iface"
)

// Player 1.x (file versions 0.0.0 to 0.2.0) has the time of the measurement
// where later versions have type and subtype:
//
//	time host port interface index data-time payload
//
// Each line is recognized by that column, because blocks are parsed
// independently and an excerpt has no header.

// legacyMessages maps the interfaces of Player 1.x to today's DATA messages.
var legacyMessages = map[string]struct {
	interf  player.Interface
	subtype uint8
}{
	"blobfinder": {player.InterfaceBlobfinder, iface.DataBlobfinderBlobs},
	"fiducial":   {player.InterfaceFiducial, iface.DataFiducialScan},
	"gps":        {player.InterfaceGPS, iface.DataGPSState},
	"laser":      {player.InterfaceLaser, iface.DataLaserScan},
	"position":   {player.InterfacePosition2D, iface.DataPosition2DState},
	"position3d": {player.InterfacePosition3D, iface.DataPosition3DState},
	"power":      {player.InterfacePower, iface.DataPowerState},
	"sonar":      {player.InterfaceSonar, iface.DataSonarRanges},
}

// atDataTime reports whether the next token has three decimals, as a time has.
func (l *text) atDataTime() bool {
	from := l.at
	token, _ := l.token()
	l.at = from
	point := len(token) - 4
	return point > 0 && (token[point] == '.' || token[point] == ',')
}

// legacyPrefix reads the rest of a Player 1.x prefix. The interface's name is
// at byte at. A sync line is a heartbeat, not a message.
func (r *parser) legacyPrefix(line *Line, name []byte, at int) (message bool, err error) {
	if string(name) == "sync" {
		return false, nil
	}
	m, ok := legacyMessages[string(name)]
	if !ok {
		return false, r.problem(at, true, fmt.Sprintf("interface %q is not supported in a Player 1.x log; expected position, position3d, laser, sonar, fiducial, blobfinder, gps or power", short(name)))
	}
	l, h := &r.text, &line.Header
	l.legacy = true
	h.Interf, h.Type, h.Subtype = m.interf, player.Data, m.subtype
	if measured := l.seconds(); measured != 0 { // 0: the driver set no time
		h.Timestamp = measured
	}
	l.read = 0
	if h.Interf == player.InterfaceSonar {
		line.SonarGeom = new(iface.SonarGeom)
		sonarGeom(l, line.SonarGeom)
	}
	if l.bad != "" {
		return false, r.problem(l.bady, false, l.bad+", in a line of Player 1.x")
	}
	return true, nil
}

// hasElementsOf reports whether the rest of the line is a count and exactly that
// many elements of the given number of values.
func (l *text) hasElementsOf(values int) bool {
	n, _, ok := whole(l.in, l.at)
	return ok && n > 0 && int64(l.left()) == 1+n*int64(values)
}
