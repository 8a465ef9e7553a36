package server_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"callboard/player"
	playerclient "callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

// strict30 refuses requests that do not have the sizes of Player 3.0.2.
type strict30 struct{ *fake }

func (strict30) Relays() bool { return true }

func (strict30) Handle(c *server.Call) {
	switch {
	case c.Header.Interf == player.InterfaceMap && len(c.Body) == 24:
		c.Ack(&iface.MapData{Width: 1, Height: 1, DataRange: 1, Data: []int8{-1}})
	case c.Header.Interf == player.InterfaceLocalize && len(c.Body) == 48:
		c.Ack(nil)
	default:
		c.Nack(nil)
	}
}

func TestOurClientWithPlayer30(t *testing.T) {
	localize := player.Addr{Interf: player.InterfaceLocalize}
	driver := strict30{newFake()}
	driver.infos = []server.DeviceInfo{{Interf: player.InterfaceLocalize, Driver: "amcl"}, {Interf: player.InterfaceMap, Driver: "mapfile"}}
	inBubble(t, func(c *server.Config) {
		c.Layouts = iface.Version30
		c.Version = ""
		c.Drivers = []server.Driver{driver}
	}, func(t *testing.T, r *rig) {
		if banner := string(r.server.Banner()); !strings.HasPrefix(banner, "Player v.3.0.2") {
			t.Errorf("the banner is %q", banner)
		}
		rawSize := 0
		c, err := playerclient.New(playerclient.Config{Address: "r0", Dial: r.pipe.Dial, Handler: &recorder{}, Raw: func(body []byte) { rawSize = len(body) }})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- c.Run(ctx) }()
		synctest.Wait()
		tile := &iface.MapData{Width: 1, Height: 1}
		if err := c.Request(ctx, player.Addr{Interf: player.InterfaceMap}, iface.ReqMapGetData, tile, tile); err != nil || len(tile.Data) != 1 {
			t.Errorf("the tile is %v, %v", tile, err)
		}
		if err := c.Request(ctx, localize, iface.ReqLocalizeSetPose, &iface.LocalizeSetPose{}, nil); err != nil {
			t.Error(err)
		}
		driver.pub.Publish(localize, iface.DataLocalizeHypoths, 1, &iface.LocalizeData{Hypoths: make([]iface.LocalizeHypoth, 1)})
		synctest.Wait()
		cancel()
		<-done
		if rawSize != 100 { // brokers read only that layout
			t.Errorf("the raw reading has %d bytes, want the 100 of Player 3.1", rawSize)
		}
	})
}
