//go:build !quick

package program

import (
	"callboard/cmd/callboard/internal/commands/benchcmd"
	"callboard/cmd/callboard/internal/commands/natscmd"

	_ "modernc.org/sqlite" // the database driver for ROS 2 bags
)

// The commands that the quick build leaves out.
var (
	benchCommand = benchcmd.Bench
	poolCommand  = natscmd.Pool
	relayCommand = natscmd.Relay
)
