package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// zones returns the bundled world's zones, overridden by the configured ones.
func (d *demo) zones(configured map[string][][2]float64) map[string][][2]float64 {
	all := map[string][][2]float64{}
	maps.Copy(all, d.bundle.Zones)
	maps.Copy(all, configured)
	return all
}

// zonesTOML returns the bundled world's zones for brokers in other processes.
func (d *demo) zonesTOML() string {
	text := "[zones]\n"
	for name, polygon := range d.bundle.Zones {
		corners, _ := json.Marshal(polygon) // finite numbers
		text += fmt.Sprintf("%q = %s\n", name, corners)
	}
	return text
}

// suggest prints the bundled world's examples as watch commands that end in flags.
func (d *demo) suggest(flags string) {
	if len(d.bundle.Examples) == 0 {
		return
	}
	p := d.p
	p.say(p.stderr, "This world has the zones %s. More conditions to try:", strings.Join(slices.Sorted(maps.Keys(d.bundle.Zones)), ", "))
	for _, e := range d.bundle.Examples {
		p.say(p.stderr, "# %s", e.Title)
		p.say(p.stdout, "%s watch '%s' --trigger rising%s", p.commandName(), e.Condition, flags)
	}
}
