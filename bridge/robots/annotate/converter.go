package annotate

import (
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

func simulated(d client.Device) bool {
	return (&player.Device{Driver: d.Driver, Annotation: d.Annotation}).Simulated()
}

// markSimulated notes that the server's converters convert a simulator's devices.
func (a *Annotator) markSimulated() {
	a.simulated = true
	for _, addr := range a.listed {
		if d := a.devices[key(addr)]; d != nil {
			a.refresh(d)
		}
	}
}

// probeDrivers asks for the drivers of the server's range sensors, because the
// device behind a converter need not be open.
func (a *Annotator) probeDrivers() {
	found, listed := make(chan struct{}), a.listed
	a.probe = found
	a.requests.Go(func() {
		for _, addr := range listed {
			if addr.Interf != player.InterfaceRanger && addr.Interf != player.InterfaceLaser && addr.Interf != player.InterfaceSonar {
				continue
			}
			var info iface.DeviceDriverinfo
			err := a.client.Request(a.ctx, player.Addr{Interf: player.InterfacePlayer}, player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: addr}, &info)
			if err == nil && simulated(client.Device{Driver: iface.GoString(info.DriverName)}) {
				close(found)
				return
			}
		}
	})
}
