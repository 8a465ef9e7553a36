package rewrite

import (
	"io/fs"
	"strings"
	"testing"

	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

const (
	twoRobots = `define robot position ( ranger ( ) )
robot ( name "r0" )
robot (
  name "r1" )
`
	twoRobotsServed = `driver ( name "stage" provides [ "simulation:0" "map:0" ] worldfile "a.world" )
driver ( name "stage" provides [ "position2d:0" "ranger:0" ] model "r0" )
driver ( name "amcl" provides [ "localize:0" ] requires [ "odometry:::position2d:0" "laser:::map:0" ] init_pose [ 0 0 0 ] )
driver ( name "stage" provides [ "6666:position2d:0" ] model "r1" )
driver ( name "vfh" provides [ "6666:position2d:1" ] requires [ "6666:position2d:0" ] )
`
)

// team returns the configuration and the world for a number of robots, and the names of the copies.
func team(t *testing.T, cfgText, worldText string, size int, names ...string) (cfg, world string, err error) {
	t.Helper()
	texts := map[string]string{"a.cfg": cfgText, "a.world": worldText}
	open := func(name string) ([]byte, error) {
		if text, exists := texts[name]; exists {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}
	file, cfgProblems := playercfg.Load(playercfg.Config{Open: open, Name: "a.cfg"})
	w, worldProblems := worldfile.Load(open, "a.world")
	if file == nil || w == nil {
		t.Fatal(cfgProblems, worldProblems)
	}
	var copies []*worldfile.Model
	for _, name := range names {
		copies = append(copies, &worldfile.Model{Name: name})
	}
	changed, err := Team(open, file, w, size, copies)
	if err != nil {
		return "", "", err
	}
	newCfg, _ := changed("a.cfg")
	newWorld, _ := changed("a.world")
	return string(newCfg), string(newWorld), nil
}

func TestSmallerTeamKeepsLineNumbers(t *testing.T) {
	cfg, world, err := team(t, twoRobotsServed, twoRobots, 1)
	if err != nil || strings.Contains(cfg, "6666") || !strings.Contains(cfg, "amcl") || strings.Contains(world, "r1") {
		t.Errorf("got %v:\n%s\n%s", err, cfg, world)
	}
	if strings.Count(world, "\n") != strings.Count(twoRobots, "\n") {
		t.Errorf("lines have moved:\n%s", world)
	}
}

func TestCopyGetsTheFirstRobotsDrivers(t *testing.T) {
	cfg, world, err := team(t, twoRobotsServed, twoRobots, 3, "r2")
	const wantDrivers = `
driver ( name "stage" provides [ "6667:position2d:0" "6667:ranger:0" ] model "r2" )
driver ( name "amcl" provides [ "6667:localize:0" ] requires [ "odometry::6667:position2d:0" "laser::6665:map:0" ] init_pose [ 0 0 0 ] )
`
	if err != nil || cfg != twoRobotsServed+wantDrivers || world != twoRobots+"\nrobot ( name \"r0\"  name \"r2\" )\n" {
		t.Errorf("got %v:\n%s\n%s", err, cfg, world)
	}
}

func TestTeamsThatCannotBeWritten(t *testing.T) {
	const logger = `driver ( name "writelog" provides [ "log:0" ] requires [ "position2d:0" "6666:position2d:0" ] )`
	for _, c := range []struct {
		cfg, world string
		copies     []string
		want       string
	}{
		{twoRobotsServed + logger, twoRobots, nil, "a.cfg:6:1: --team removes a robot of this driver"},
		{twoRobotsServed, "define room model ( position ( ) ) room ( ) room ( )", nil, "this text makes several robots"},
		{twoRobotsServed, `position ( name "r0" ranger ( name "/eye" ) )`, []string{"r1"}, "--team cannot copy r0"},
	} {
		if _, _, err := team(t, c.cfg, c.world, 1+len(c.copies), c.copies...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
