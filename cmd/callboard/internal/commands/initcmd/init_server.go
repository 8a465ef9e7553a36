package initcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

// askTime is how long a Player server may take to say what it has.
const askTime = 10 * time.Second

// AskServer returns the devices of a Player server that conditions know.
func AskServer(ctx context.Context, address string) ([]client.Device, error) {
	asking, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var devices []client.Device
	err := client.Visit(asking, client.Config{Address: address}, func(c *client.Client) (err error) {
		devices, err = describeDevices(asking, c)
		return err
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		return nil, explainServer(address, errors.New("the server did not list its devices"))
	case err != nil:
		return nil, explainServer(address, err)
	case len(devices) == 0:
		return nil, fmt.Errorf("the Player server at %s has no device that conditions support; check that this is the robot's port (Stage may use a separate port for the simulation)", address)
	}
	return devices, nil
}

// describeDevices opens no device, because closing one of Stage's stops it for all clients.
func describeDevices(ctx context.Context, c *client.Client) ([]client.Device, error) {
	listed, err := c.Devices()
	if err != nil {
		return nil, err
	}
	var devices []client.Device
	for i, addr := range listed {
		if !slices.Contains(view.Interfaces(), addr.Interf) || slices.Contains(listed[:i], addr) {
			continue
		}
		device := client.Device{Addr: addr}
		if c.Native() { // only Callboard has twins, and answers for a device that nobody has open
			if device, err = describeDevice(ctx, c, addr); err != nil {
				return nil, err
			}
		}
		original, isTwin := player.TwinOf(device.Driver)
		isOriginal := func(a player.Addr) bool { return a.Interf == original.Interf && a.Index == original.Index }
		if !isTwin || !slices.ContainsFunc(listed, isOriginal) {
			devices = append(devices, device)
		}
	}
	return devices, nil
}

// describeDevice asks for a device's driver, and a ranger's geometry.
func describeDevice(ctx context.Context, c *client.Client, addr player.Addr) (client.Device, error) {
	var info iface.DeviceDriverinfo
	err := c.Request(ctx, player.Addr{Interf: player.InterfacePlayer}, player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: addr}, &info)
	device := client.Device{Addr: addr, Driver: iface.GoString(info.DriverName)}
	if err != nil || addr.Interf != player.InterfaceRanger {
		return device, err
	}
	var geometry iface.RangerGeom
	if c.Request(ctx, addr, iface.ReqRangerGetGeom, nil, &geometry) == nil { // otherwise its note names both roles
		iface.Learn(&geometry, &device.Geometry, &device.Config)
	}
	return device, nil
}

// explainServer says what to do about a Player server that does not answer.
func explainServer(address string, err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("no Player server answers at %s: check the port and that the server is running (callboard sim FILE.world, or player FILE.cfg)", address)
	}
	return fmt.Errorf("asking %s: %w", address, err)
}

// deviceNotes says by which names conditions know the devices: a line for those that
// are alike.
func deviceNotes(devices []client.Device) (notes []string) {
	alike := map[string][]string{}
	for _, d := range devices {
		note := deviceNote(d)
		if alike[note] == nil {
			notes = append(notes, note)
		}
		alike[note] = append(alike[note], d.Interf.String()+":"+strconv.Itoa(int(d.Index)))
	}
	for i, note := range notes {
		names := alike[note]
		if n := len(names); n > 3 {
			names = []string{names[0], "…", names[n-1], fmt.Sprintf("(%d)", n)}
		}
		notes[i] = strings.Join(names, " ") + ": " + note
	}
	return notes
}

func deviceNote(d client.Device) string {
	if d.Interf == player.InterfaceRanger {
		switch {
		case d.Geometry == nil:
			return "laser in conditions if it has one element, sonar if it has several"
		case len(d.Geometry.Elements) > 1:
			return fmt.Sprintf("sonar in conditions, as it has %d elements", len(d.Geometry.Elements))
		}
		return "laser in conditions, as it has one element"
	}
	for k := range view.Kind(view.NumKinds) {
		if slices.Contains(k.Interfaces(), d.Interf) {
			return k.String() + " in conditions"
		}
	}
	return "not available in conditions"
}

// robotsOf guesses which devices of a server are of one robot: as many robots as it
// has bases; of each other interface each robot has as many as the next, in order.
// It returns one robot's devices a row.
func robotsOf(devices []client.Device) [][]string {
	of := map[player.Interface][]string{}
	var order []player.Interface
	for _, d := range devices {
		if of[d.Interf] == nil {
			order = append(order, d.Interf)
		}
		of[d.Interf] = append(of[d.Interf], d.Interf.String()+":"+strconv.Itoa(int(d.Index)))
	}
	robots := make([][]string, max(1, len(of[player.InterfacePosition2D])))
	for _, i := range order {
		each := len(of[i]) / len(robots)
		if each*len(robots) != len(of[i]) {
			continue // nobody knows whose they are
		}
		for r := range robots {
			robots[r] = append(robots[r], of[i][r*each:(r+1)*each]...)
		}
	}
	return robots
}
