package robots_test

import (
	"testing"

	"callboard/bridge/robots"
)

func TestStopSurvivesRenameWhileAway(t *testing.T) {
	inBubble(t, func(d *driven) {
		d.goes(600.0)
		_ = (<-d.conns).Close()
		d.at(0, goes)
		address := d.List()[0].Player
		if err := d.Replace([]string{"r0"}, []robots.Server{{Address: address, Robot: "new", Dial: d.pipe.Dial}}); err != nil {
			d.t.Error(err)
		}
		d.at(5, stops, "CMD 1 of position2d:1: {0 0 0} 1")
	})
}
