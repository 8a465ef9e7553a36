package failover

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/rig"
)

func (d *drivingPair) configOf(side *rig.Broker) *config.Config {
	c, problems := config.Load(side.File, func(*config.Config) {})
	d.Must(problems.Err())
	return c
}

func (d *drivingPair) awaitListener(address string) {
	d.Helper()
	d.Until("the links port is open", func() bool {
		conn, err := d.Dial(d.Context(), address)
		return err == nil && conn.Close() == nil
	})
}

func TestTakenLinksPortIsFoundAtStart(t *testing.T) {
	for _, holder := range []string{"program", "broker"} {
		t.Run(holder, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				d := newDrivingPair(t, rig.PairConfig{})
				d.standby.Stop()
				c := d.configOf(d.standby)
				if holder == "broker" {
					d.Broker("other", fmt.Sprintf("links = %q\n", c.Broker.Links))
				} else {
					socket, err := d.Listen(c.Broker.Links)
					d.Must(err)
					defer socket.Close()
				}
				side, err := d.NewBridge(bridge.Config{Config: c})
				if err == nil {
					d.Must(side.Close())
				}
				if err == nil || !strings.Contains(err.Error(), c.Broker.Links+" for links") {
					t.Errorf("the start returned %v", err)
				}
			})
		})
	}
}

func TestTakeoverSurvivesTakenLinksPort(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		address := d.configOf(d.standby).Broker.Links
		socket, err := d.Listen(address)
		d.Must(err)
		d.active.Kill()
		d.drive(d.standby, 0.2)
		d.wantSpeedsAfter(time.Second, 0.5, 0.2)
		d.Must(socket.Close())
		d.awaitListener(address)
	})
}

func TestSidesShareLinksPort(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		address := d.configOf(d.active).Broker.Links
		d.standby.Stop()
		d.Edit(d.standby.File, d.configOf(d.standby).Broker.Links, address)
		d.standby.Start()
		d.pair.Lose("switched", d.pair.AwaitSync())
		d.pair.AwaitSync()
		d.awaitListener(address)
	})
}

// floatingHost lacks an address until it arrives.
type floatingHost struct {
	*rig.Host
	address string
	arrival time.Time
}

func (h floatingHost) Listen(address string) (net.Listener, error) {
	if address == h.address && time.Now().Before(h.arrival) {
		return nil, syscall.EADDRNOTAVAIL
	}
	return h.Host.Listen(address)
}

func TestLinksOnFloatingAddress(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		d.standby.Stop()
		c := d.configOf(d.standby)
		host := floatingHost{Host: d.NewHost(), address: c.Broker.Links, arrival: time.Now().Add(4 * time.Second)}
		side, err := bridge.New(bridge.Config{Config: c, Host: host})
		d.Must(err)
		d.Go(side.Run)
		d.pair.Lose("killed", d.pair.AwaitSync())
		d.awaitListener(c.Broker.Links)
	})
}
