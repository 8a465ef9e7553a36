// Package stagecfg generates the Player configuration that serves a Stage world, and knows the quirks of Stage's plug-ins.
package stagecfg

import (
	"fmt"
	"math"
	"strings"

	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

const (
	// DefaultPort is where Player listens by default.
	DefaultPort = 6665
	// maxPorts keeps Player within the usual limit of 1,024 open files.
	maxPorts = 256
)

// interfaces maps the types of models to the interfaces that serve them.
var interfaces = map[string]string{
	"actuator":   "actarray",
	"blobfinder": "blobfinder",
	"bumper":     "bumper",
	"fiducial":   "fiducial",
	"gripper":    "gripper",
	"laser":      "laser",
	"position":   "position2d",
	"ranger":     "ranger",
}

const header = `# A Player configuration for Player with Stage's plug-in, and for callboard sim and run.

driver
(
  name "stage"
  plugin "stageplugin"
  provides [ "%d:simulation:0" ]
  worldfile "%s"
  usegui 1 # 0 runs Stage without a window; it then ignores real time, so commands arrive many steps late
)

# Each robot's devices are in the order of its models in the world file.
`

// Generate returns a configuration with a port for each robot; more than 256 robots share
// ports. worldPath is the world file's path, relative to the configuration.
// The warnings name the devices that are left out, because plug-ins claim them.
func Generate(world *worldfile.World, worldPath string, firstPort int) ([]byte, problem.List, error) {
	if strings.ContainsAny(worldPath, "\"\r\n") {
		return nil, nil, fmt.Errorf("%q: Player cannot read a path with a quotation mark or line break; rename it", worldPath)
	}
	robots := findRobots(world.Models)
	if len(robots) == 0 {
		return nil, nil, fmt.Errorf("%s has no robots; expected a position model", world.File)
	}
	byName := map[string]*worldfile.Model{}
	for _, m := range world.All() {
		byName[m.Name] = m
	}
	text := fmt.Appendf(nil, header, firstPort, worldPath)
	robotsPerPort := (len(robots) + maxPorts - 1) / maxPorts
	if highest := math.MaxUint16 - (len(robots)-1)/robotsPerPort; firstPort < 1 || firstPort > highest {
		return nil, nil, fmt.Errorf("the robots of %s cannot start at port %d; expected 1 to %d", world.File, firstPort, highest)
	}
	nextIndex := map[string]int{} // by port and interface
	omitted := omissions{robots: map[claim][]string{}}
	for i, robot := range robots {
		served, claims := servedModels(robot)
		text = append(text, `driver ( name "stage" provides [`...)
		for _, m := range served {
			prefix := fmt.Sprintf("%d:%s", firstPort+i/robotsPerPort, interfaces[m.Type])
			text = fmt.Appendf(text, ` "%s:%d"`, prefix, nextIndex[prefix])
			nextIndex[prefix]++
		}
		name := robot.Name
		if byName[name] != robot { // a later model has taken the name
			name = robot.Auto
		}
		text = fmt.Appendf(text, " ] model \"%s\" )", name)
		if len(claims) > 0 {
			text = append(text, " # left out for a ctrl plug-in:"...)
		}
		for _, c := range claims {
			text = append(text, " "+c.modelType...)
			omitted.add(c, name)
		}
		text = append(text, '\n')
	}
	return text, omitted.warnings(), nil
}

// findRobots returns the position models that are not part of another.
func findRobots(models []*worldfile.Model) (robots []*worldfile.Model) {
	for _, m := range models {
		if m.Position != nil {
			robots = append(robots, m)
		} else {
			robots = append(robots, findRobots(m.Children)...)
		}
	}
	return robots
}

// listDevices returns the models on m that Player can serve, in the order in which Stage assigns them.
func listDevices(m *worldfile.Model) (all []*worldfile.Model) {
	if _, ok := interfaces[m.Type]; ok {
		all = append(all, m)
	}
	for _, child := range m.Children {
		all = append(all, listDevices(child)...)
	}
	return all
}
