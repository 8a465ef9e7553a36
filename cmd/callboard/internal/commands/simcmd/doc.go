// Package simcmd implements the subcommands that use the simulator: demo, sim, run and worlds.
package simcmd
