// Package demo runs brokers and clients around a simulated world: a Cluster in this process,
// or an active/standby Pair in child processes. The caller runs the simulation and prints.
package demo

import (
	"io/fs"
	"log/slog"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/sim"
	"callboard/sim/simdriver"
)

// MaxBrokers is the size of the largest supported cluster.
const MaxBrokers = 64

// World is a simulation that is served over the Player protocol.
type World struct {
	Name    string
	Prefix  string // that the brokers put before the names of its robots
	Model   *sim.World
	Driver  *simdriver.Simulation
	Players []config.Player         // one per Player server
	Zones   map[string][][2]float64 // for a Pair; a Cluster has those of Config.Settings
}

// robots returns the brokers' names for the world's robots.
func (w World) robots() (names []string) {
	for _, model := range w.Driver.Robots() {
		names = append(names, w.Prefix+model)
	}
	return names
}

func allPlayers(worlds []World) (players []config.Player) {
	for _, w := range worlds {
		players = append(players, w.Players...)
	}
	return players
}

// Mode selects how a cluster's brokers are linked and which clients run.
type Mode int

// The modes of a cluster.
const (
	Plain   Mode = iota // brokers with adjacent coverage are linked; no clients run
	Roam                // like Plain, with a client per robot that hands over as the robot moves
	Segment             // brokers share a multicast segment, and each has a client
	Adhoc               // each robot carries a broker and a client
)

// Config describes a cluster.
type Config struct {
	Worlds    []World                           // copies of one world; exactly one with Roam or Adhoc
	FloorPlan func(world string) ([]byte, bool) // JSON, for the web UI
	Mode      Mode
	Brokers   int     // 1 to MaxBrokers; with Adhoc, the number of robots
	Registry  string  // the registry mode; "" keeps the configured one
	Patrol    bool    // with Roam, clients steer the robots along the routes of worlds.Patrol
	Range     float64 // with Adhoc, the range of beacons in metres
	Sight     bool    // with Adhoc, walls block beacons
	Dir       string  // parent of the brokers' data directories
	Logger    *slog.Logger
	Page      fs.FS // the web UI
	ViewClip  bridge.ClipViewer

	// Settings loads a new broker configuration and applies change before validating it.
	Settings func(change func(*config.Config)) (*config.Config, error)
}
