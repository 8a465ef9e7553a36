package config

import (
	"cmp"
	"fmt"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player/playercfg"
	"callboard/subscribe"
)

// expand puts the robots of Player configurations in the place of the
// [[player]] tables that name one.
func (c *Config) expand() problem.List {
	var all []Player
	var problems problem.List
	taken := map[string]string{} // the key of each robot
	for i, p := range c.Players {
		for _, name := range p.Names() {
			taken[name] = element("player", i)
		}
	}
	for i, r := range c.ROS {
		taken[r.Robot] = element("ros", i)
	}
	owners := serverOwners{}
	for i, p := range c.Players {
		if p.CFG == "" {
			all = append(all, p)
			continue
		}
		key := element("player", i) + ".cfg"
		players, wrong := c.readCFG(element("player", i), p)
		problems = append(problems, wrong...)
		if shared, earlier := owners.claim(c.Players, i, players); shared != "" {
			problems = append(problems, c.source.problem(element("player", i)+".address", fmt.Sprintf(
				"%s also belongs to %s; expected separate ports for each instance, set by address or FILE.cfg@HOST:PORT", shared, element("player", earlier))))
		}
		for _, one := range players {
			for _, name := range one.Names() {
				if other, twice := taken[name]; twice {
					problems = append(problems, c.source.problem(key, fmt.Sprintf(
						"robot %q of %s is defined twice; expected a unique name (the other is %s); set a prefix of its own, or use NAME=FILE.cfg", name, p.CFG, other)))
				}
				if what := nameProblem(name); what != "" && p.Prefix != "" {
					problems = append(problems, c.source.problem(element("player", i)+".prefix", "a robot's name "+what))
				}
				taken[name] = key
			}
		}
		if len(players) == 0 && len(wrong) == 0 {
			problems = append(problems, c.source.problem(key, p.CFG+" has no robot; expected a driver that provides one, such as position2d or laser"))
		}
		all = append(all, players...)
	}
	c.Players = all
	return problems
}

// readCFG returns a Player for each port of a Player configuration.
func (c *Config) readCFG(key string, p Player) ([]Player, problem.List) {
	file, problems := playercfg.Load(playercfg.Config{Name: p.CFG, Open: func(name string) ([]byte, error) {
		if p.Open != nil {
			return p.Open(name)
		}
		return safefile.Read(name, maxFile)
	}})
	if file == nil {
		return nil, problems
	}
	worldFile, _, _ := file.Worldfile()
	world := instanceWorld(p, file)
	served, err := locateInstance(file, p.Address)
	if err != nil {
		return nil, append(problems, c.source.problem(key+".address", err.Error()))
	}
	var simulation *Simulation
	if a, ok := file.Simulation(); ok {
		simulation = &Simulation{served.address(a.Port), a.Index}
	}
	known := subscribe.Interfaces()
	models := stageModels(file)
	var players []Player
	byPort := map[int]int{} // index in players
	for _, r := range file.Robots() {
		var devices []string
		for _, d := range r.Devices {
			if slices.Contains(known, d.Interface) {
				devices = append(devices, d.String())
			}
		}
		if len(devices) == 0 {
			continue
		}
		at, ok := byPort[r.Port]
		if !ok {
			at = len(players)
			byPort[r.Port] = at
			players = append(players, Player{Address: served.address(r.Port), World: world, WorldFile: worldFile, Robots: map[string][]string{}, Simulation: simulation, OpenTimeout: p.OpenTimeout, Driving: p.Driving})
		}
		name := p.Prefix + r.Name
		players[at].Robots[name] = devices
		if model := cmp.Or(baseModel(r, models), r.Name); model != name {
			if players[at].Settings == nil {
				players[at].Settings = map[string]Robot{}
			}
			players[at].Settings[name] = Robot{Model: model}
		}
	}
	return players, problems
}

// stageModels returns the model behind each position device that Stage provides.
func stageModels(file *playercfg.File) map[playercfg.Address]string {
	models := map[playercfg.Address]string{}
	for _, d := range file.Drivers {
		for _, a := range d.Provides {
			if d.Name == "stage" && a.Interface == "position2d" {
				models[a] = d.Text("model", 0, "")
			}
		}
	}
	return models
}

// baseModel returns the model behind a robot's Stage position device with the
// lowest index, or "".
func baseModel(r playercfg.Robot, models map[playercfg.Address]string) (model string) {
	var lowest uint16
	for _, a := range r.Devices {
		if models[a] != "" && (model == "" || a.Index < lowest) {
			model, lowest = models[a], a.Index
		}
	}
	return model
}
