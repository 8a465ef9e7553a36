package robots_test

import (
	"context"
	"errors"
	"testing"

	"callboard/bridge/robots"
)

// fullDisk is a HoldStore that stores nothing.
type fullDisk struct{}

func (fullDisk) Record(context.Context, string, []robots.StoredHold, []robots.StoredHold) error {
	return errors.New("no space left")
}
func (fullDisk) Holds() []robots.StoredHold { return nil }
func (fullDisk) Caveat(string) string       { return "" }

func TestUnstoredHoldSurvivesReload(t *testing.T) {
	for _, store := range []robots.HoldStore{nil, fullDisk{}} {
		inBubbleWith(t, baseWith(), func(d *driven) {
			replace := func(old string, names ...string) {
				var servers []robots.Server
				for _, name := range names {
					servers = append(servers, robots.Server{Address: "base:1", Robot: name, Devices: []string{"position2d:0"}, Dial: d.pipe.Dial})
				}
				if err := d.Replace([]string{old}, servers); err != nil {
					d.t.Error(err)
				}
			}
			replace("r0", "r0")
			d.at(1)
			d.send("", "hold")
			d.at(2, stops)
			replace("r0", "new")
			d.at(4, stops)
			replace("new")
			replace("", "r0")
			d.at(6, stops)
			d.send("held", "velocity", 1.0)
			if hold := d.List()[0].Hold; hold == nil || hold.Unstored == "" {
				d.t.Errorf("the hold is listed as %+v", hold)
			}
			d.send("", "release")
			replace("r0", "r0")
			d.at(8)
			d.goes()
			d.at(9, goes)
		}, func(c *robots.Config) { c.Holds = store })
	}
}
