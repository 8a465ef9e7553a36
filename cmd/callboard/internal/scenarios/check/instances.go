package check

import (
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/internal/phrase"
	"callboard/player/playercfg"
)

// Instances checks Player configurations as a broker would add them to its configuration
// files, and lists the resulting robots.
func (k *Checker) Instances(configFiles []string, instances []config.Player) {
	var files []string
	c, problems := config.LoadFiles(configFiles, func(c *config.Config) {
		c.Players = append(c.Players, instances...)
		for _, p := range c.Players {
			if p.CFG != "" && !slices.Contains(files, p.CFG) {
				files = append(files, p.CFG)
			}
		}
	})
	k.loadedConfiguration(c, problems)
	if problems.Err() != nil {
		return
	}
	for _, name := range files {
		if f, _ := playercfg.Load(playercfg.Config{Open: k.Open, Name: name}); f != nil { // its problems are among those above
			k.models(f)
		}
	}
	k.listWorlds(strings.Join(files, " + "), c.Players)
}

// listWorlds notes the robots of each world, with their addresses.
func (k *Checker) listWorlds(file string, servers []config.Player) {
	var worlds []string
	robots := map[string][]string{}
	for _, server := range servers {
		if !slices.Contains(worlds, server.World) {
			worlds = append(worlds, server.World)
		}
		for _, name := range server.Names() {
			robots[server.World] = append(robots[server.World], name+" at "+server.Address)
		}
	}
	for _, world := range worlds {
		place := "without a world"
		if world != "" {
			place = "in world " + world
		}
		k.note(file, "%s %s", phrase.Plural(len(robots[world]), "robot"), place)
		for i, robot := range robots[world] {
			if i == maxListed {
				k.more(file, "and %s", phrase.Plural(len(robots[world])-i, "more robot"))
				break
			}
			k.more(file, "%s", robot)
		}
	}
}
