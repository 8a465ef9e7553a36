package initcmd

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scaffold/building"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/internal/newfiles"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/sim/worldfile"

	"github.com/urfave/cli/v2"
)

func floorPlanFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "plan", Usage: "write a world for the floor plan in `FILE`, a picture or a ROS map's YAML file"},
		&cli.StringFlag{Name: "scale", Usage: "`METRES` per pixel of the picture (with --plan)"},
		&cli.GenericFlag{Name: "robots", Value: cmdutil.Count(), Usage: "place `N` robots (with --plan; default 1)"},
		&cli.StringFlag{Name: "walls", Usage: "grey levels of the walls, `LOW-HIGH` from 0 (black) to 255 (with --plan; default 0-127, or more for light walls)"},
		&cli.StringFlag{Name: "start", Usage: "start the robots in the area around `X,Y`, in metres (with --plan; default the largest area inside)"},
	}
}

// refuseFloorPlanFlags rejects the flags that mean nothing without --plan.
func refuseFloorPlanFlags(c *cli.Context) error {
	for _, flag := range floorPlanFlags() {
		if name := flag.Names()[0]; c.IsSet(name) {
			return cmdutil.Usagef("--%s needs --plan", name)
		}
	}
	return nil
}

// initFromFloorPlan writes the folder of --plan.
func initFromFloorPlan(env *cmdutil.Env, c *cli.Context, args []string) error {
	for _, flag := range []string{"player", "player-cfg", "ros", "listen", "gateway", "brokers", "world", "force"} {
		if c.IsSet(flag) {
			return cmdutil.Usagef("--plan and --%s cannot be combined; --plan writes a new world, and overwrites nothing", flag)
		}
	}
	source := c.String("plan")
	if source == "" {
		return cmdutil.Usagef("--plan is empty; expected a picture, or the YAML file of a ROS map")
	}
	dir := scenario.WorldName(source)
	if len(args) > 0 {
		dir = args[0]
	}
	absolute, err := filepath.Abs(dir)
	if err != nil || dir == "" {
		return cmp.Or(err, cmdutil.Usagef("DIR is empty; expected the name of a folder"))
	}
	robots := max(1, c.Generic("robots").(*cmdutil.FlagValue[int]).Value)
	if err := cmdconfig.CheckRobots(robots); err != nil {
		return err
	}
	firstPort, given := cmdports.PlayerPort(c)
	if !given {
		firstPort = stagecfg.DefaultPort
	}
	plan, err := readFloorPlan(env, c)
	if err != nil {
		return err
	}
	b, err := building.New(plan)
	if err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	files, err := b.Files(filepath.Base(absolute), robots, firstPort)
	if err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	if err := newfiles.Create(dir, files); err != nil {
		return err
	}
	for _, f := range files {
		if _, err := fmt.Fprintln(env.Stdout, filepath.Join(dir, f.Name)); err != nil {
			return err
		}
	}
	describeBuilding(env, b, plan, robots)
	suggestWorldCommands(env, dir, files[0].Name, robots)
	return nil
}

// readFloorPlan reads the file of --plan, and the flags that interpret it.
func readFloorPlan(env *cmdutil.Env, c *cli.Context) (building.Plan, error) {
	pixels, resolution, origin, problems := worldfile.ReadPlan(scenario.ReadFile, c.String("plan"))
	plan := building.Plan{Pixels: pixels, Scale: resolution, Origin: origin, IsMap: resolution > 0}
	if err := env.Problems(problems); err != nil {
		return plan, err
	}
	switch {
	case plan.IsMap && c.IsSet("scale"):
		return plan, cmdutil.Usagef("--scale does not apply to a ROS map, whose resolution is %g m per pixel", resolution)
	case plan.IsMap && c.IsSet("walls"):
		return plan, cmdutil.Usagef("--walls does not apply to a ROS map; change occupied_thresh in its YAML file")
	case !plan.IsMap && !c.IsSet("scale"):
		return plan, cmdutil.Usagef("--scale missing; expected metres per pixel: the picture has %d × %d pixels, so --scale 0.05 makes it %.2f m wide. For a ROS map, pass its YAML file",
			pixels.Rect.Dx(), pixels.Rect.Dy(), 0.05*float64(pixels.Rect.Dx()))
	case !plan.IsMap:
		scale, ok := parseMetres(c.String("scale"))
		if !ok || scale <= 0 {
			return plan, cmdutil.Usagef("--scale %s: expected metres per pixel above 0, such as 0.05", c.String("scale"))
		}
		plan.Scale = scale
	}
	if c.IsSet("walls") {
		walls, err := building.ParseLevels(c.String("walls"))
		if err != nil {
			return plan, cmdutil.Usagef("--walls %s: %v", c.String("walls"), err)
		}
		plan.Walls = &walls
	}
	if c.IsSet("start") {
		first, second, _ := strings.Cut(c.String("start"), ",")
		x, validX := parseMetres(first)
		y, validY := parseMetres(second)
		if !validX || !validY {
			return plan, cmdutil.Usagef("--start %s: expected X,Y in metres, such as 4,2.5", c.String("start"))
		}
		plan.Start = &[2]float64{x, y}
	}
	return plan, nil
}

func parseMetres(text string) (float64, bool) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return value, err == nil && math.Abs(value) <= 1e9
}

func describeBuilding(env *cmdutil.Env, b *building.Building, plan building.Plan, robots int) {
	env.Say(env.Stderr, "\nbuilding: %.2f × %.2f m, at %g m per pixel", b.Width, b.Height, plan.Scale)
	if plan.IsMap {
		env.Say(env.Stderr, "walls:    the map's occupied cells, %.1f%% of it; change that with occupied_thresh", 100*b.WallShare)
	} else {
		env.Say(env.Stderr, "walls:    grey levels %s (0 is black), %.1f%% of the picture; change that with --walls", b.Walls, 100*b.WallShare)
	}
	env.Say(env.Stderr, "start:    %s in a free area of %.1f m², shown in overview.png; choose another with --start X,Y", phrase.Plural(robots, "robot"), b.Area)
	if !b.Enclosed {
		env.Say(env.Stderr, "note:     the walls enclose no building, so all space between them counts as floor")
	}
	if b.ClosedArea > b.Area/4 && !b.StartsOutside {
		env.Say(env.Stderr, "note:     another %.1f m² cannot be reached from there; if the picture has a frame or door symbols, erase them, because they count as walls", b.ClosedArea)
	}
	if b.StartsOutside {
		env.Say(env.Stderr, "note:     the point of --start is outside the walls")
	} else if b.HasExit && b.IsMapped {
		env.Say(env.Stderr, "note:     the walls have gaps: robots can leave this area, and run --scatter may start them on any mapped floor")
	} else if b.HasExit {
		env.Say(env.Stderr, "note:     the walls have gaps: robots can leave this area, and run --scatter may start them outside it")
	}
}

// absoluteCommand returns a command's name in a form that still works after cd.
func absoluteCommand(command string) string {
	if strings.ContainsRune(command, filepath.Separator) {
		if absolute, err := filepath.Abs(command); err == nil {
			return absolute
		}
	}
	return command
}

func suggestWorldCommands(env *cmdutil.Env, dir, world string, robots int) {
	var teams []string
	for _, size := range slices.Compact([]int{1, (robots + 1) / 2, robots}) {
		teams = append(teams, strconv.Itoa(size))
	}
	sweep := "--vary SPEED=0.2,0.4"
	if robots > 1 {
		sweep = "--team " + strings.Join(teams, ",") + " " + sweep
	}
	command := absoluteCommand(env.CommandName())
	common := cmdutil.ShellPath(world) + " --config rules.toml --controller 'python3 controller.py'"
	env.Say(env.Stderr, `
Install the Python library (Python 3.15 or later):
  cd %[1]s
  python3 -m venv venv && . venv/bin/activate
  %[2]s library python && pip install ./callboard-python
Watch the controller:
  %[2]s demo %[3]s
Test it:
  %[2]s run %[3]s --seeds 1-3 --duration 30 %[4]s --summary --plot sweep.png`, cmdutil.ShellPath(dir), problem.ShellWord(command), common, sweep)
}
