package cmdconfig

import (
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"

	"github.com/urfave/cli/v2"
)

// DefaultListen is where a broker listens unless told otherwise.
const DefaultListen = "127.0.0.1:8800"

// ConfigFlag is that of every command with a broker in it.
func ConfigFlag() cli.Flag {
	return cmdutil.Repeated("config", "configuration `FILE` (TOML; repeatable; default none: the flags and defaults)")
}

// PlayerFlags reads the --player and --player-cfg flags.
func PlayerFlags(c *cli.Context) ([]config.Player, error) {
	var players []config.Player
	for _, text := range cmdutil.TextsOf(c, "player") {
		player, err := config.ParsePlayer(text)
		if err != nil {
			return nil, cmdutil.Usagef("--player: %v", err)
		}
		players = append(players, player)
	}
	instances, err := PlayerCfgFlags(c)
	return append(players, instances...), err
}

// BrokerInputs returns the scenario inputs of a command that runs a broker. flags applies
// the command's other flags.
func BrokerInputs(c *cli.Context, flags func(*config.Config)) scenario.Inputs {
	return scenario.Inputs{ConfigFiles: ConfigFiles(c), World: c.String("world"), Flags: func(s *config.Config) {
		if c.IsSet("id") {
			s.Broker.ID = c.String("id")
		}
		if c.IsSet("listen") {
			s.Broker.Listen = c.String("listen")
		}
		flags(s)
	}}
}

// LoadConfig reads and merges configuration files, and prints their warnings.
func LoadConfig(env *cmdutil.Env, files []string, flags func(*config.Config)) (*config.Config, error) {
	settings, problems := config.LoadFiles(files, flags)
	return settings, configProblems(env, problems)
}
