package worlds

import (
	"io/fs"
	"slices"
	"strings"
)

// Bundle is a bundled world and the settings that go with it.
type Bundle struct {
	File        string                  // for Open, which also reads its includes and bitmaps
	Description string                  // one line
	Zones       map[string][][2]float64 // polygons by name, m
	Examples    []Example               // conditions to try in it
}

// Example is a condition and the situation that it detects.
type Example struct{ Title, Condition string }

var descriptions = map[string]string{
	"cave":      "seven halls and crooked tunnels; the demo's default",
	"office":    "rooms with desks along a corridor; the robots have planners",
	"patrol":    "six connected halls",
	"swarm":     "an open floor with walls around it",
	"warehouse": "racks and aisles; zones dock, crossing and packing",
}

// Names returns the sorted names of the bundled worlds, such as "warehouse".
func Names() []string {
	names, _ := fs.Glob(FS, "*.world") // the pattern is valid
	for i, file := range names {
		names[i] = strings.TrimSuffix(file, ".world")
	}
	return names
}

// Lookup returns the bundled world with one of the Names. The caller may modify the result.
func Lookup(name string) (Bundle, bool) {
	if !slices.Contains(Names(), name) {
		return Bundle{}, false
	}
	b := Bundle{File: name + ".world", Description: descriptions[name]}
	if name == "warehouse" {
		b.Zones = map[string][][2]float64{
			"dock":     rectangle(-6, -12.9, 6, -8.8),
			"crossing": rectangle(-3, -3.2, 3, 3.2),
			"packing":  rectangle(9, 8.8, 19.9, 12.9),
		}
		b.Examples = []Example{
			{"two robots are too close", `nearest.distance < 0.7`}, // rovers avoid each other, and rarely get closer
			{"the dock is crowded", `inside("dock") && occupancy("dock") > 3`},
			{"a robot is stuck", `moved(10) < 0.1`},
			{"it left the dock and is not back", `elapsed(inside("dock")) > 60`},
			{"its laser is silent", `age(laser) > 2`},
		}
	}
	return b, true
}

func rectangle(west, south, east, north float64) [][2]float64 {
	return [][2]float64{{west, south}, {east, south}, {east, north}, {west, north}}
}
