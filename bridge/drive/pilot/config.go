package pilot

import (
	"context"
	"log/slog"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/drive/planners"
	"callboard/internal/clock"
	"callboard/internal/lograte"
	"callboard/player"
)

// Config is what a Pilot needs.
type Config struct {
	Name     string
	Settings config.Robot
	Robot    Robot
	Server   *Server // the robot's own
	Drive    Drive   // of a ROS robot; default: commands go to the server
	// Simulation returns the server and index of the simulation that the configuration names, or nil.
	Simulation func() (*Server, uint16)

	Orders  *holds.Book
	Leases  *leases.Table
	Ledger  *ledger.Ledger
	Account ledger.Robot    // the robot in the ledger
	Active  <-chan struct{} // closed once the broker is not a standby
	// Fence is called before anything is sent, and an error prevents that. With
	// motion.ErrInDoubt, stops still pass. Default: no error.
	Fence func(ctx context.Context, robot string) error
	// Stranded reports whether End leaves the robot without any broker that could stop it. Default: false.
	Stranded func() bool

	Clock    clock.Clock // of the times in Hold and Driver
	Logger   *slog.Logger
	RobotLog *lograte.Log // for what can happen to many robots at once
	RuleLog  *lograte.Log // for what limits and holds do
}

// Robot is what a pilot asks of its robot, and tells it. Calls may overlap.
type Robot interface {
	// IsUp and Devices are called under the pilot's lock. The pilot does not modify the devices.
	IsUp() bool
	Devices() []*player.Device
	// IsDormant reports whether a device is the robot's, and waits to be opened.
	IsDormant(player.Addr) bool
	// Correction returns the pose of the base's odometry frame on the map, if that is known.
	Correction() (player.Transform, bool)
	// HasDoubtfulModel reports whether the simulation's model may be another robot. It and
	// HasLimitRules are called under the pilot's lock.
	HasDoubtfulModel() bool
	HasLimitRules() bool
	// LastPausedAt returns when the robot's simulation was last known to be paused, or zero. It is called under the pilot's lock.
	LastPausedAt() time.Time
	// Latching returns the latching rules whose conditions are true.
	Latching() []string

	// ArmsChanged reports a change of Pilot.Arms, under the pilot's lock.
	ArmsChanged()
	// Commanded notes a motion or a stop.
	Commanded(moves bool)
	// Sent takes each motion command and stop once it is written. It must not block or change the body.
	Sent(h player.Header, body any)
	// Placing precedes a command that sets the pose or odometry, and done follows it.
	Placing() (done func())
}

// Server is a Player server, as the pilots of its robots share it.
type Server struct {
	Address    string // host:port
	Connection Connection
	IsUp       func() bool        // its devices are known; called under the pilot's lock
	Outcomes   *planners.Outcomes // of its planners' goals
	// SilentSince returns when a Stage that may be paused stopped answering, or zero. Default: zero.
	SilentSince func() time.Time
}

// Connection is the part of a client.Client that a pilot uses.
type Connection interface {
	Connected() bool
	Native() bool
	Devices() ([]player.Addr, error)
	Open(ctx context.Context, a player.Addr) error
	Close(a player.Addr)
	Send(ctx context.Context, a player.Addr, subtype uint8, cmd any) error
	Request(ctx context.Context, a player.Addr, subtype uint8, req, resp any) error
	Pass(h player.Header, body []byte, answer func(player.Header, []byte, error)) error
	Sync(ctx context.Context) error
}
