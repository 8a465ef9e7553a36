// Package bundled resolves the world names that commands accept, and describes and
// exports the worlds that are built into the program.
package bundled

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// Find returns the bundled world that a command-line argument names. A file with that
// name takes precedence; a directory does not.
func Find(name string) (worlds.Bundle, bool) {
	if info, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return worlds.Lookup(name)
	}
	return worlds.Bundle{}, false
}

// Resolve returns the arguments for worldfile.Load: those of the bundled world if Find
// has one, and otherwise open and name. A bundled world never reads files from disk.
func Resolve(open worldfile.Open, name string) (worldfile.Open, string) {
	if b, ok := Find(name); ok {
		return worlds.Open, b.File
	}
	return open, name
}

// WithZones returns zones together with those of the bundled world that name refers to,
// if any. The given zones take precedence.
func WithZones(name string, zones map[string][][2]float64) map[string][][2]float64 {
	b, _ := Find(name)
	if b.Zones == nil {
		return zones
	}
	maps.Copy(b.Zones, zones)
	return b.Zones
}

// Load returns a bundled world and the files that it consists of, the world file first.
func Load(b worlds.Bundle) (*worldfile.World, []recording.WorldFile, error) {
	var files []recording.WorldFile
	world, problems := worldfile.Load(func(name string) ([]byte, error) {
		data, err := worlds.Open(name)
		if err == nil && !slices.ContainsFunc(files, func(f recording.WorldFile) bool { return f.Name == name }) {
			files = append(files, recording.WorldFile{Name: name, Data: data})
		}
		return data, err
	}, b.File)
	return world, files, problems.First()
}

// Summary describes a bundled world.
type Summary struct {
	Name        string                  `json:"name"`
	Robots      int                     `json:"robots"`
	Description string                  `json:"description"`
	Files       []string                `json:"files"` // the names that Export writes
	Zones       map[string][][2]float64 `json:"zones,omitempty"`
}

// Summarize describes a bundled world.
func Summarize(b worlds.Bundle) (Summary, error) {
	world, files, err := exportedFiles(b)
	if err != nil {
		return Summary{}, err
	}
	s := Summary{Name: nameOf(b), Description: b.Description, Zones: b.Zones}
	for _, m := range world.All() {
		if m.Position != nil {
			s.Robots++
		}
	}
	for _, f := range files {
		s.Files = append(s.Files, f.Name)
	}
	return s, nil
}

func nameOf(b worlds.Bundle) string { return strings.TrimSuffix(b.File, ".world") }
