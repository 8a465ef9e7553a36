package cmdconfig

import (
	"fmt"
	"os"
	"strings"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// PlayerCfgFlag returns --player-cfg for a command that does verb with the robots.
func PlayerCfgFlag(verb string) cli.Flag {
	return cmdutil.Repeated("player-cfg", verb+" the robots in a Player configuration, `[NAME=]FILE.cfg[@HOST:PORT]` (repeatable); "+
		"NAME- is put before their names, and HOST:PORT serves the file's first port")
}

// PlayerCfgFlags reads the --player-cfg flags.
func PlayerCfgFlags(c *cli.Context) ([]config.Player, error) {
	var players []config.Player
	for _, text := range cmdutil.TextsOf(c, "player-cfg") {
		player, err := ParsePlayerCfg(text)
		if err != nil {
			return nil, err
		}
		players = append(players, player)
	}
	return players, nil
}

// ParsePlayerCfg reads [NAME=]FILE[@ADDRESS]. The configuration validates the prefix and address.
func ParsePlayerCfg(text string) (config.Player, error) {
	player, complete := splitPlayerCfg(text, func(file string) bool {
		_, err := os.Stat(file)
		return err == nil
	})
	if !complete {
		return player, cmdutil.Usagef("--player-cfg %q has an empty part; expected [NAME=]FILE.cfg[@HOST:PORT], such as a=cave.cfg@lab:7000", text)
	}
	if _, err := os.Stat(player.CFG); err != nil {
		return player, fmt.Errorf("%s: %s", player.CFG, cmdutil.NoFile(player.CFG, err))
	}
	return player, nil
}

// splitPlayerCfg removes only as many parts as it must to find an existing file, because a
// file's name may contain = and @. complete reports that no part is empty.
func splitPlayerCfg(text string, exists func(file string) bool) (player config.Player, complete bool) {
	for _, cut := range []struct{ name, address bool }{{}, {address: true}, {name: true}, {name: true, address: true}} {
		player = config.Player{CFG: text}
		complete = true
		if name, rest, found := strings.Cut(text, "="); found && cut.name {
			player.Prefix = name + "-"
			player.CFG = rest
			complete = name != ""
		}
		if at := strings.LastIndex(player.CFG, "@"); at >= 0 && cut.address {
			player.Address = player.CFG[at+1:]
			player.CFG = player.CFG[:at]
			complete = complete && player.Address != ""
		}
		if exists(player.CFG) {
			break
		}
	}
	return player, complete && player.CFG != ""
}
