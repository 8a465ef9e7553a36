package player

import "slices"

// relayDrivers keep the stamps of another server or of a log. Other drivers of their server may copy those.
var relayDrivers = []string{"passthrough", "readlog"}

// ownClockDrivers take their stamps from hardware, or from the input of a long computation.
var ownClockDrivers = []string{
	"camera1394", "powershot", "iwspy", "wlanscan",
	"amcl", "mbicp", "laservisualbarcode", "laservisualbw", "searchpattern",
}

// RelaysStamps reports whether the stamps of a server that has a driver may come from elsewhere.
func RelaysStamps(driver string) bool { return slices.Contains(relayDrivers, driver) }

// HasOwnClock reports whether the device's stamps are known to differ from its server's clock while it is healthy.
func (d *Device) HasOwnClock() bool {
	return RelaysStamps(d.Driver) || d.Interf == InterfaceLocalize || slices.Contains(ownClockDrivers, d.Driver)
}

// ClockReport is a server's answer to a request for its clock.
type ClockReport struct {
	// Clock is in s. It is NaN if a gateway has reached a robot that reports none. If the server
	// stamps no replies, it is not positive, and runs in real time unless the server may be a simulator.
	Clock float64
	// MayRunAtAnyRate says that it is the clock of a ROS simulation.
	MayRunAtAnyRate bool
	// HasOtherClocks says that the stamps of the readings may come from other clocks.
	HasOtherClocks bool
}
