package initcmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"

	"github.com/urfave/cli/v2"
)

// initFromWorld writes the Player configuration of --world.
func initFromWorld(env *cmdutil.Env, c *cli.Context, args []string) error {
	for _, flag := range []string{"player", "player-cfg", "listen", "gateway", "brokers"} {
		if c.IsSet(flag) {
			return cmdutil.Usagef("--world and --%s cannot be combined; --world writes a Player configuration, not a broker's", flag)
		}
	}
	name := c.String("world")
	if name == "" {
		return cmdutil.Usagef("--world is empty; expected a world file")
	}
	if _, isBundled := bundled.Find(name); isBundled {
		return cmdutil.Usagef("%[1]s is a bundled world; callboard worlds export %[1]s writes it with its Player configuration", name)
	}
	file := scenario.WorldName(name) + ".cfg"
	if len(args) > 0 {
		file = args[0]
	}
	if !strings.EqualFold(filepath.Ext(file), ".cfg") {
		return cmdutil.Usagef("%s: --world writes a Player configuration; expected a name that ends in .cfg", file)
	}
	if err := checkOverwrite(c, file); err != nil {
		return err
	}
	world, err := cmdconfig.NamedWorld(env, name)
	if err != nil {
		return err
	}
	worldPath, err := pathFromFile(file, world.File)
	if err != nil {
		return err
	}
	firstPort, given := cmdports.PlayerPort(c)
	if !given {
		firstPort = stagecfg.DefaultPort
	}
	text, omitted, err := stagecfg.Generate(world, filepath.ToSlash(worldPath), firstPort)
	if err != nil {
		return err
	}
	if err := env.Problems(omitted); err != nil {
		return err
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return fmt.Errorf("writing the configuration: %w", err)
	}
	if _, err := fmt.Fprintln(env.Stdout, file); err != nil {
		return err
	}
	env.Say(env.Stderr, "next: player %[1]s or callboard sim %[1]s, then callboard serve --player-cfg %[1]s", cmdutil.ShellPath(file))
	return nil
}
