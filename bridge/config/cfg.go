package config

import (
	"cmp"
	"fmt"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player"
	"callboard/player/joined"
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
	var foreign []foreignBase
	for i, p := range c.Players {
		if p.CFG == "" {
			all = append(all, p)
			continue
		}
		key := element("player", i) + ".cfg"
		players, required, wrong := c.readCFG(element("player", i), p)
		foreign = append(foreign, required...)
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
	return append(problems, warnOfForeignBases(foreign, all)...)
}

// readCFG returns a Player for each port of a Player configuration that has the base of a robot.
func (c *Config) readCFG(key string, p Player) ([]Player, []foreignBase, problem.List) {
	file, problems := playercfg.Load(playercfg.Config{Name: p.CFG, Open: func(name string) ([]byte, error) {
		if p.Open != nil {
			return p.Open(name)
		}
		return safefile.Read(name, maxFile)
	}})
	if file == nil {
		return nil, nil, problems
	}
	worldFile, _, _ := file.Worldfile()
	world := instanceWorld(p, file)
	served, err := locateInstance(file, p.Address)
	if err != nil {
		return nil, nil, append(problems, c.source.problem(key+".address", err.Error()))
	}
	var simulation *Simulation
	if a, ok := file.Simulation(); ok {
		simulation = &Simulation{served.address(a.Port), a.Index}
	}
	models := stageModels(file)
	robots := slices.DeleteFunc(file.Robots(), func(r playercfg.Robot) bool { return !slices.ContainsFunc(r.Devices, isReadable) })
	byPort := map[int]*Player{}
	for _, r := range robots {
		if byPort[r.Port] == nil {
			byPort[r.Port] = &Player{
				Address: served.address(r.Port), World: world, WorldFile: worldFile, Robots: map[string][]string{},
				Simulation: simulation, OpenTimeout: p.OpenTimeout, Driving: p.Driving,
			}
		}
		byPort[r.Port].addRobot(p.Prefix+r.Name, r, cmp.Or(baseModel(r, models), r.Name))
	}
	for _, r := range robots {
		borrowDevices(r, byPort, served)
	}
	borrowMaps(file, byPort, served)
	noteStageDevices(file, robots, byPort)
	return inGatewayOrder(byPort, file.Shares(), robots, p.Prefix), foreignBases(file, served.host), problems
}

// isReadable reports whether conditions know a device's interface.
func isReadable(a playercfg.Address) bool {
	return slices.Contains(subscribe.Interfaces(), a.Interface)
}

func (p *Player) addRobot(name string, r playercfg.Robot, model string) {
	for _, a := range r.Devices {
		if isReadable(a) {
			p.Robots[name] = append(p.Robots[name], r.Alias(a).String())
		}
	}
	if model == name {
		return
	}
	if p.Settings == nil {
		p.Settings = map[string]Robot{}
	}
	p.Settings[name] = Robot{Model: model}
}

// borrowDevices moves the devices that a robot has on other ports to the Player of its own port.
// It leaves out the ports on which it has no readable device.
func borrowDevices(r playercfg.Robot, byPort map[int]*Player, served instance) {
	for _, a := range r.Devices {
		interf, isKnown := a.Code()
		isReadThere := func(other playercfg.Address) bool { return other.Port == a.Port && isReadable(other) }
		if a.Port == r.Port || !isKnown || !slices.ContainsFunc(r.Devices, isReadThere) {
			continue
		}
		device := joined.Device{Interf: interf, Index: a.Index}
		home := byPort[r.Port]
		home.Ports.Borrowed = append(home.Ports.Borrowed, joined.Borrowed{Address: served.address(a.Port), Device: device, Alias: r.Alias(a).Index})
		if lender := byPort[a.Port]; lender != nil {
			lender.Ports.Lent = append(lender.Ports.Lent, device)
		}
	}
}

// borrowMaps gives the maps of each port without a Player to the Players that borrow from it.
func borrowMaps(file *playercfg.File, byPort map[int]*Player, served instance) {
	var maps []playercfg.Address
	for _, d := range file.Drivers {
		for _, a := range d.Provides {
			if a.Interface == "map" || a.Interface == "vectormap" {
				maps = append(maps, a)
			}
		}
	}
	for port, home := range byPort {
		next := map[string]uint16{} // by interface: the lowest index above those in use
		for _, a := range maps {
			if a.Port == port {
				next[a.Interface] = max(next[a.Interface], a.Index+1)
			}
		}
		for _, a := range maps {
			address := served.address(a.Port)
			if byPort[a.Port] != nil || !slices.Contains(home.Ports.Addresses(), address) {
				continue
			}
			interf, _ := a.Code() // both are known
			alias := max(next[a.Interface], a.Index)
			next[a.Interface] = alias + 1
			home.Ports.Borrowed = append(home.Ports.Borrowed, joined.Borrowed{Address: address, Device: joined.Device{Interf: interf, Index: a.Index}, Alias: alias})
		}
	}
}

// noteStageDevices fills in Player.StageDevices.
func noteStageDevices(file *playercfg.File, robots []playercfg.Robot, byPort map[int]*Player) {
	aliases := map[playercfg.Address]playercfg.Address{}
	for _, r := range robots {
		for _, a := range r.Devices {
			aliases[a] = r.Alias(a)
		}
	}
	for _, d := range file.Drivers {
		for _, a := range d.Provides {
			alias, isOwned := aliases[a]
			interf, isKnown := a.Code()
			if d.Name == "stage" && isOwned && isKnown {
				home := byPort[alias.Port]
				home.StageDevices = append(home.StageDevices, StageDevice{player.Addr{Interf: interf, Index: alias.Index}, d.Text("model", 0, "")})
			}
		}
	}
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
		if index := r.Alias(a).Index; models[a] != "" && (model == "" || index < lowest) {
			model = models[a]
			lowest = index
		}
	}
	return model
}
