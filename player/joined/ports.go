// Package joined presents several ports of one Player process as one connection. See DESIGN.md.
package joined

import (
	"encoding/binary"
	"slices"

	"callboard/player"
)

// Ports says how a robot's home port differs from what its server lists there. The zero value changes nothing.
type Ports struct {
	Borrowed []Borrowed `json:"borrowed,omitempty"`
	Lent     []Device   `json:"lent,omitempty"` // are left out, because robots of other ports have them
}

// Borrowed is a device of another port.
type Borrowed struct {
	Address string `json:"address"` // host:port
	Device
	Alias uint16 `json:"alias"` // its index on the home port
}

// Device identifies a device on its port.
type Device struct {
	Interf player.Interface `json:"interface"`
	Index  uint16           `json:"index"`
}

func deviceOf(a player.Addr) Device { return Device{a.Interf, a.Index} }

// Addr returns the device's address, without host and port.
func (d Device) Addr() player.Addr { return player.Addr{Interf: d.Interf, Index: d.Index} }

// AtHome returns what the device is on the home port.
func (b Borrowed) AtHome() Device { return Device{b.Interf, b.Alias} }

// IsZero reports whether a plain connection to the home port will do.
func (p Ports) IsZero() bool { return len(p.Borrowed)+len(p.Lent) == 0 }

// Addresses returns those of the other ports, each once.
func (p Ports) Addresses() (all []string) {
	for _, b := range p.Borrowed {
		if !slices.Contains(all, b.Address) {
			all = append(all, b.Address)
		}
	}
	return all
}

// addrSize is the number of bytes of the address that begins a header, and the bodies of DEV and DRIVERINFO.
const addrSize = 16

// namesDevice reports whether a message's body begins with the address of a device.
func namesDevice(m player.Message) bool {
	isAboutDevice := m.Subtype == player.PlayerDev || m.Subtype == player.PlayerDriverinfo
	return m.Interf == player.InterfacePlayer && isAboutDevice && len(m.Body) >= addrSize
}

// subject returns the device that a message is about.
func subject(m player.Message) Device {
	if !namesDevice(m) {
		return deviceOf(m.Addr)
	}
	return Device{player.Interface(binary.BigEndian.Uint32(m.Body[8:])), uint16(binary.BigEndian.Uint32(m.Body[12:]))}
}

// setSubject changes the device that a message is about. It overwrites the body.
func setSubject(m *player.Message, a player.Addr) {
	if !namesDevice(*m) {
		m.Addr = a
		return
	}
	copy(m.Body, player.Header{Addr: a}.Append(nil)[:addrSize])
}

func encode(m player.Message) []byte {
	m.Size = uint32(len(m.Body))
	return append(m.Header.Append(make([]byte, 0, player.HeaderSize+len(m.Body))), m.Body...)
}
