package simulations

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

const (
	stageDriver = "stage"
	maxReply    = 1 << 16 // bytes
	// maxAsked bounds the devices that are asked for their driver. Stage's may follow those of other drivers.
	maxAsked = 16
)

// witness is a survey's connection to one server.
type witness struct {
	address string
	conn    net.Conn
	device  player.Addr // that requests name

	isSimulated         bool
	isGateway           bool
	hasSimulationDevice bool
	id                  string    // of its simulation; "" if it names none
	clocks              []float64 // s, one for each round
}

// connect returns a witness that knows what its server is, or nil if that does not answer in time.
// The connection ends with ctx.
func connect(ctx context.Context, server Server, patience time.Duration) *witness {
	identifying, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	conn, err := server.dial(identifying)
	if err != nil {
		return nil
	}
	hangUp := func() { conn.Close() }
	context.AfterFunc(ctx, hangUp)
	keep := context.AfterFunc(identifying, hangUp)
	w := &witness{address: server.Address, conn: conn}
	if w.identify() != nil || !keep() {
		return nil
	}
	return w
}

func (w *witness) identify() error {
	banner := make([]byte, player.BannerSize)
	if _, err := io.ReadFull(w.conn, banner); err != nil {
		return err
	}
	var list iface.DeviceDevlist
	if _, err := w.ask(player.PlayerDevlist, nil, &list); err != nil {
		return err
	}
	lists := func(wanted player.Interface) bool {
		return slices.ContainsFunc(list.Devices, func(a player.Addr) bool { return a.Interf == wanted })
	}
	w.hasSimulationDevice = lists(player.InterfaceSimulation)
	for _, w.device = range list.Devices[:min(len(list.Devices), maxAsked)] {
		driver, _, err := w.askDriver()
		if err != nil {
			return err
		}
		if id, isNamed := strings.CutPrefix(driver, iface.SimulationIDPrefix); isNamed {
			w.id = id
		}
		w.isSimulated = w.id != "" || driver == stageDriver
		if w.isSimulated {
			break
		}
	}
	mayHaveBlackboard := lists(player.InterfaceBlackboard) || len(list.Devices) >= player.MaxDevices
	w.isGateway = w.id == "" && mayHaveBlackboard && strings.Contains(string(banner), "callboard")
	return nil
}

// askDriver also returns the server's clock in s.
func (w *witness) askDriver() (driver string, clock float64, err error) {
	var info iface.DeviceDriverinfo
	clock, err = w.ask(player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: w.device, DriverName: iface.WantSimulationID}, &info)
	return iface.GoString(info.DriverName), clock, err
}

// ask sends a request that the server answers itself, and returns the reply's timestamp.
func (w *witness) ask(subtype uint8, request, reply any) (float64, error) {
	asked := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Request, Subtype: subtype}
	message, err := iface.AppendMessage(nil, asked, request)
	if err != nil {
		return 0, err
	}
	if _, err := w.conn.Write(message); err != nil {
		return 0, err
	}
	for {
		m, err := player.ReadMessage(w.conn, maxReply)
		switch {
		case err != nil:
			return 0, err
		case m.Interf != player.InterfacePlayer || m.Subtype != subtype:
		case m.Type == player.Ack:
			return m.Timestamp, iface.Decode(m.Body, reply)
		case m.Type == player.Nack:
			return 0, errors.New("the server refused a request")
		}
	}
}

// differsFrom reports whether two simulated servers are proven to belong to different simulations.
func (w *witness) differsFrom(other *witness) bool {
	switch {
	case w.isGateway || other.isGateway:
		return false
	case w.id != "" || other.id != "":
		return w.id != other.id
	}
	return w.trails(other) || other.trails(w)
}

// trails reports whether the server's clock was ever behind what another's showed a round earlier.
func (w *witness) trails(other *witness) bool {
	for round := 1; round < min(len(w.clocks), len(other.clocks)); round++ {
		if w.clocks[round] < other.clocks[round-1] {
			return true
		}
	}
	return false
}
