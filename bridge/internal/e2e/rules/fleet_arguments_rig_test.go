//go:build unix

package rules

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// trolley is a robot that stands where the test puts it.
type trolley struct {
	rig.Robot
	player *rig.Player
	name   string
}

// depot is trolleys named r0, r1 and so on, and a broker or pair that reads them.
type depot struct {
	*brokertest.Succession
	t        *testing.T
	trolleys []*trolley
	client   *callboard.Client
}

func newDepot(t *testing.T, trolleys int, tables string) *depot {
	d := newEmptyDepot(t)
	for range trolleys {
		tables += d.addTrolley()
	}
	d.use(rig.Of(t).Serve(rig.Of(d).Configure("a", tables)))
	return d
}

// newPairedDepot has r0 and r1 at a pair. With witnessTables, the witness has those and reads r2.
func newPairedDepot(t *testing.T, tables, witnessTables string) *depot {
	d := newEmptyDepot(t)
	d.addTrolley() // the twins configure r0
	tables += d.addTrolley()
	if witnessTables != "" {
		witnessTables += d.addTrolley()
	}
	d.Twins = brokertest.NewTwinsWith(t, true, d.trolleys[0].player.Address, tables, witnessTables)
	d.use(d.Twins.Sides[d.Twins.AwaitSync()])
	return d
}

func newEmptyDepot(t *testing.T) *depot {
	ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
	t.Cleanup(cancel)
	return &depot{Succession: &brokertest.Succession{TB: t, Ctx: ctx}, t: t}
}

// addTrolley returns the table that configures it.
func (d *depot) addTrolley() string {
	c := &trolley{Robot: rig.Robot{OnTreadmill: true}, name: fmt.Sprint("r", len(d.trolleys))}
	c.player = rig.Of(d).Player(&c.Robot)
	d.trolleys = append(d.trolleys, c)
	return c.player.Table(c.name)
}

// takeOver kills the active side once the standby follows it, and returns a function that restarts it.
func (d *depot) takeOver() (mend func()) {
	active := d.Twins.AwaitSync()
	d.Twins.AwaitAligned(1 - active)
	mend = d.Twins.Lose("killed", active)
	d.use(d.Twins.Sides[1-active])
	return mend
}

// use connects to a broker once it reads all trolleys.
func (d *depot) use(broker *rig.Broker) {
	d.Active = broker
	d.Until("the trolleys are up", func() bool { return rig.Of(d).RobotsUp(broker.URL) >= len(d.trolleys) })
	c, err := rig.Of(d).Connect(d.Ctx, callboard.Config{Brokers: []string{broker.URL}})
	d.Must(err)
	d.Cleanup(c.Close)
	d.client = c
}

func (d *depot) status(c *trolley) node.Robot {
	all := brokertest.APIList[node.Robot](d.t, d.Active.URL, "robots")
	if i := slices.IndexFunc(all, func(r node.Robot) bool { return r.Robot.Robot == c.name }); i >= 0 {
		return all[i]
	}
	return node.Robot{}
}

// awaitState waits until a trolley's first rule has a state.
func (d *depot) awaitState(c *trolley, state string) {
	d.Helper()
	d.Until(c.name+" is "+state, func() bool {
		rules := d.status(c).Rules
		return len(rules) > 0 && rules[0].State == state
	})
}

func (d *depot) awaitHeld(c *trolley) {
	d.Helper()
	d.Until(c.name+" is held", func() bool { return d.status(c).Hold != nil })
}

func (d *depot) unplug(c *trolley) {
	c.player.Cable.Unplug()
	d.Until(c.name+" is away", func() bool { return d.status(c).State == "away" })
}

func (d *depot) push(c *trolley) error {
	_, err := d.client.Command(d.Ctx, callboard.Command{Robot: c.name, Name: "velocity", Args: []any{0.5, 0, 0, 60}})
	return err
}

// awaitDriving commands a trolley until it drives.
func (d *depot) awaitDriving(c *trolley) {
	d.Helper()
	before := len(c.Commands())
	d.Until(c.name+" drives", func() bool { return d.push(c) == nil && len(c.Commands()) > before && c.Speed() == 0.5 })
}

func (d *depot) awaitStopped(c *trolley) {
	d.Helper()
	d.Until(c.name+" stops", func() bool { return c.Speed() == 0 })
}

func (d *depot) release(c *trolley) {
	d.Helper()
	_, err := d.client.Command(d.Ctx, callboard.Command{Robot: c.name, Name: "release"})
	d.Must(err)
}

func (d *depot) setButton(pressed bool) {
	d.Must(d.client.Publish(d.Ctx, callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": pressed}}))
}
