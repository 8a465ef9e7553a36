package simcmd

import (
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/player/iface"

	"github.com/urfave/cli/v2"
)

func playerVersionFlag() cli.Flag {
	return &cli.StringFlag{Name: "player-version", Value: string(iface.Version31), Usage: "serve programs built with Player `VERSION` 3.0 or 3.1"}
}

// playerVersion returns the value of playerVersionFlag.
func playerVersion(c *cli.Context) (iface.Version, error) {
	version, err := iface.ParseVersion(c.String("player-version"))
	if err != nil {
		return "", cmdutil.Usagef("--player-version: %v", err)
	}
	return version, nil
}
