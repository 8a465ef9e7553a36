package view

import (
	"strings"
	"testing"

	"callboard/player/iface"
)

func TestBearingsInJSON(t *testing.T) {
	var l Laser
	l.readAngles(&iface.LaserDataScanangle{MaxRange: 8, Ranges: []float32{1, 2, 3}, Angles: []float32{-0.5, 0, 1.5}})
	if got := string(AppendText(nil, &l)); !strings.HasSuffix(got, `,"bearings":[-0.5,0,1.5]}`) {
		t.Errorf("no bearings in %s", got)
	}
	l.readLaser(&iface.LaserData{})
	if got := string(AppendText(nil, &l)); strings.Contains(got, "bearings") {
		t.Errorf("an even scan has bearings: %s", got)
	}
}
