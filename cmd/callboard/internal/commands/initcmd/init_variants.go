package initcmd

import (
	"maps"
	"slices"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/scaffold/instances"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/internal/problem"

	"github.com/urfave/cli/v2"
)

// cfgParameter is the parameter that names an instance's original, if there are several.
const cfgParameter = "cfg"

// variants are the combinations of the files of --player-cfg with the values of --vary.
type variants struct {
	all       []instances.Variant
	first     *config.Config  // of a broker that reads the first instance
	files     map[string]bool // the configurations, worlds and includes that were read
	usedNames map[string]bool
	unseeded  problem.List // see stagecfg.Unseeded
}

// readVariants reads each original with each combination of values.
func readVariants(env *cmdutil.Env, c *cli.Context, plan instances.Config) (*variants, error) {
	originals, err := instanceOriginals(c)
	if err != nil {
		return nil, err
	}
	variables, err := instanceVariables(env, c)
	if err != nil {
		return nil, err
	}
	combinations, err := experiment.Combinations(variables)
	if err != nil {
		return nil, cmdutil.Usagef("%v", err)
	}
	if err := instances.CheckCount(plan.Count, len(originals)*len(combinations)); err != nil {
		return nil, cmdutil.Usagef("%v", err)
	}
	v := &variants{files: map[string]bool{}, usedNames: map[string]bool{}}
	for _, original := range originals {
		for _, combination := range combinations {
			parameters := combination.Texts()
			files, err := cmdconfig.Substitute(env, original, true, parameters)
			if err != nil {
				return nil, err
			}
			if len(originals) > 1 {
				parameters[cfgParameter] = original
			}
			if err := v.add(env, plan, original, files, parameters); err != nil {
				return nil, cmdconfig.WithValues(err, files.Used())
			}
		}
	}
	for _, variable := range variables {
		if !v.usedNames[variable.Name] {
			return nil, cmdutil.Usagef("--vary %s: no file uses it; expected ${%[1]s} outside comments in the .cfg, its world or an included file", variable.Name)
		}
	}
	return v, nil
}

// add checks a configuration as a broker will read it, and appends its variant.
func (v *variants) add(env *cmdutil.Env, plan instances.Config, original string, files *scenario.Substituted, parameters map[string]string) error {
	defer env.Reading.Store(env.Reading.Swap(true))
	if files.World() != "" {
		world, problems := scenario.LoadWorld(files.Open, files.World())
		if len(parameters) > 0 { // a broker would only warn of a value that breaks the world
			if err := env.Problems(env.Fresh(problems)); err != nil {
				return err
			}
		}
		if world != nil {
			v.unseeded = append(v.unseeded, stagecfg.Unseeded(world)...)
		}
	}
	resolved, err := cmdconfig.Resolve(env, scenario.Inputs{Open: files.Open, Flags: func(c *config.Config) {
		c.Broker.ID = "init" // the host name need not be a valid one
		c.Players = []config.Player{{CFG: original, Open: files.Open, Prefix: instances.Name(len(v.all)*plan.Count) + "-"}}
		c.Broker.Listen = "127.0.0.1:0" // the layout checks the ports
		c.Gateway.Listen = plan.Gateway
	}})
	if err != nil {
		return err
	}
	source, err := instances.Read(files.Open, original)
	if err != nil {
		return err
	}
	source.Parameters = parameters
	v.all = append(v.all, instances.Variant{Source: source, Robots: len(resolved.Config.RobotNames())})
	if v.first == nil {
		v.first = resolved.Config
	}
	for _, name := range files.Names() {
		v.files[name] = true
	}
	for name := range files.Used() {
		v.usedNames[name] = true
	}
	return nil
}

// hasRead reports whether a path is one of the originals' files.
func (v *variants) hasRead(path string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(v.files)), func(file string) bool { return cmdutil.SameFile(file, path) })
}

// instanceOriginals returns the Player configurations to copy.
func instanceOriginals(c *cli.Context) (files []string, err error) {
	players, err := cmdconfig.PlayerCfgFlags(c)
	if err != nil {
		return nil, err
	}
	if len(players) == 0 {
		return nil, cmdutil.Usagef("--instances needs --player-cfg FILE.cfg; callboard worlds export cave writes an example")
	}
	for _, player := range players {
		if player.Prefix != "" || player.Address != "" {
			return nil, cmdutil.Usagef("--instances chooses the names and addresses; expected --player-cfg %s, and --player-port for the first port", cmdutil.ShellPath(player.CFG))
		}
		files = append(files, player.CFG)
	}
	return files, nil
}

func instanceVariables(env *cmdutil.Env, c *cli.Context) (variables []experiment.Variable, err error) {
	for _, text := range cmdutil.TextsOf(c, "vary") {
		variable, err := experiment.ParseVariable(text)
		if err != nil {
			return nil, cmdutil.Usagef("--vary %q: %v", text, err)
		}
		if variable.Name == cfgParameter || variable.Name == "trial" {
			return nil, cmdutil.Usagef("--vary %q: query already has a column %s; expected another name", text, variable.Name)
		}
		if warning := variable.Warning(); warning != "" {
			env.Say(env.Stderr, "warning: %s", warning)
		}
		variables = append(variables, variable)
	}
	return variables, nil
}
