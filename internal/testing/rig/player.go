package rig

import (
	"fmt"

	"callboard/player/server"
)

// Player is a Player server on a host of its own.
type Player struct {
	*Host
	Address string
	Server  *server.Server // the one that was started last

	rig    *Rig
	config server.Config
	stop   func()
}

// Player serves drivers, such as a Robot, until the test ends.
func (r *Rig) Player(drivers ...server.Driver) *Player {
	r.Helper()
	return r.PlayerWith(server.Config{Drivers: drivers})
}

// PlayerWith is Player with a whole configuration, except for its Listener.
func (r *Rig) PlayerWith(c server.Config) *Player {
	r.Helper()
	p := &Player{Host: r.NewHost(), Address: r.FreeAddress(), rig: r, config: c}
	p.Start()
	return p
}

// Start starts the server again, after Stop.
func (p *Player) Start() {
	p.rig.Helper()
	var err error
	p.config.Listener, err = p.Listen(p.Address)
	p.rig.Must(err)
	p.Server, err = server.New(p.config)
	p.rig.Must(err)
	p.stop = p.rig.Go(p.Server.Run)
}

// Stop ends the server and its drivers.
func (p *Player) Stop() { p.stop() }

// Table returns the configuration with which a broker reads the server as one robot.
func (p *Player) Table(robot string) string { return PlayerTable(p.Address, robot) }

// PlayerTable is Table for the server at any address.
func PlayerTable(address, robot string) string {
	return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, robot)
}
