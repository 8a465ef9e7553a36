package scenario

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// maxFile bounds a file that is read whole, in bytes.
const maxFile = 256 << 20

// ReadFile reads a world, a Player configuration or a file that one of them names.
func ReadFile(name string) ([]byte, error) { return safefile.Read(name, maxFile) }

// WorldName returns the name of the world in a file, as conditions see it.
func WorldName(file string) string {
	return strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
}

// Stored returns what a recorder attaches: the world's files, then the scenario.
func (s *Scenario) Stored() (*recording.World, error) {
	file := s.worldFile
	for _, p := range s.Config.Players {
		file = cmp.Or(file, p.WorldFile)
	}
	w, err := collectWorld(s.Open, file, s.playerConfigs)
	if err != nil {
		return nil, fmt.Errorf("collecting the world: %w", err)
	}
	text, err := s.settings.Text()
	if err != nil {
		return nil, err
	}
	return Attach(cmp.Or(w, s.recordedFiles).WithParameters(s.parameters), text), nil
}

// noteParameters keeps for Stored the values that a world was generated with. w may be nil.
func (s *Scenario) noteParameters(name string, w *worldfile.World) {
	if w == nil || len(w.Parameters) == 0 {
		return
	}
	if s.parameters == nil {
		s.parameters = recording.Parameters{}
	}
	s.parameters[name] = w.Parameters
}

// Attach returns the files of w, which may be nil, with text as their only scenario.
func Attach(w *recording.World, text []byte) *recording.World {
	var files []recording.WorldFile
	if w != nil {
		files = slices.DeleteFunc(slices.Clone(w.Files), func(f recording.WorldFile) bool { return f.Name == recording.ScenarioFile })
	}
	return &recording.World{Files: append(files, recording.WorldFile{Name: recording.ScenarioFile, Data: text})}
}

// IsEmpty reports whether w holds nothing but a scenario that sets no key.
func IsEmpty(w *recording.World) bool {
	empty, _ := config.Scenario{}.Text()
	return w == nil || len(w.Files) == 1 && bytes.Equal(w.Files[0].Data, empty)
}

// collected are the files that loading a world has read.
type collected struct {
	read  worldfile.Open
	names []string          // absolute where there is a disk, in the order of reading
	data  map[string][]byte // by name

	foundOnPath map[string]string // see worldfile.File
}

// loadWorld collects the files of a world. An include from STAGEPATH is kept under the name that
// the world uses, so that the recording opens on any machine.
func (c *collected) loadWorld(file string) problem.List {
	if parsed, _ := ParseWorld(c.read, file); parsed != nil {
		c.foundOnPath = parsed.FoundOnPath
	}
	_, problems := worldfile.Load(c.open, file)
	return problems
}

// open reads a file and keeps it.
func (c *collected) open(name string) ([]byte, error) {
	data, err := c.read(cmp.Or(c.foundOnPath[name], name))
	if misnamed, ok := errors.AsType[*problem.MisnamedError](err); ok {
		// Store it under the name that the world uses, where a replay looks for it.
		data, err = c.read(misnamed.Actual)
		name = strings.ReplaceAll(name, `\`, "/")
	}
	if err != nil {
		return nil, err
	}
	absolute, err := filepath.Abs(name)
	if err != nil {
		return nil, err
	}
	if _, had := c.data[absolute]; !had {
		c.names = append(c.names, absolute)
		c.data[absolute] = data
	}
	return data, nil
}

// collectWorld reads a world, or those of Player configurations, with all
// that belongs to them.
func collectWorld(read worldfile.Open, file string, cfgs []string) (*recording.World, error) {
	if bundle, ok := bundled.Find(file); ok {
		return collectBundled(bundle, cfgs)
	}
	c := &collected{read: read, data: map[string][]byte{}}
	configured, err := c.readConfigurations(cfgs)
	if err != nil {
		return nil, err
	}
	first := slices.Clone(cfgs) // the world file, then the configurations
	if file = cmp.Or(file, configured); file != "" {
		if err := c.loadWorld(file).First(); err != nil {
			return nil, err
		}
		first = slices.Insert(first, 0, file)
	}
	return c.world(first)
}

// FilesOfPlayerConfig returns the absolute paths of a Player configuration and of the files that
// a broker reads with it. It leaves out those that are missing or only on STAGEPATH.
func FilesOfPlayerConfig(cfg string) ([]string, error) {
	c := &collected{read: ReadFile, data: map[string][]byte{}}
	world, err := c.readConfigurations([]string{cfg})
	if err != nil {
		return nil, err
	}
	if world != "" {
		c.loadWorld(world) // a broker runs even if its world has problems
	}
	return slices.DeleteFunc(c.names, func(name string) bool {
		_, err := os.Stat(name)
		return err != nil
	}), nil
}

// collectBundled returns the files of a bundled world. Those of Player configurations
// go in a subfolder, since their names may be the same.
func collectBundled(bundle worlds.Bundle, cfgs []string) (*recording.World, error) {
	_, files, err := bundled.Load(bundle)
	if err != nil {
		return nil, err
	}
	c := &collected{read: ReadFile, data: map[string][]byte{}}
	if _, err := c.readConfigurations(cfgs); err != nil {
		return nil, err
	}
	configured, err := c.world(cfgs)
	if configured != nil {
		for _, f := range configured.Files {
			files = append(files, recording.WorldFile{Name: "player/" + f.Name, Data: f.Data})
		}
	}
	return &recording.World{Files: files}, err
}

// readConfigurations collects Player configurations, and returns the first world file that they name.
func (c *collected) readConfigurations(cfgs []string) (file string, err error) {
	for _, name := range cfgs {
		cfg, _ := playercfg.Load(playercfg.Config{Name: name, Open: c.open})
		if cfg == nil {
			return "", fmt.Errorf("cannot read %s; run callboard check %s for details", name, problem.ShellWord(name))
		}
		if world, _, ok := cfg.Worldfile(); ok && file == "" {
			file = world
		}
	}
	return file, nil
}

// world names the files relative to the folder that has all of them.
func (c *collected) world(first []string) (*recording.World, error) {
	if len(c.names) == 0 {
		return nil, nil
	}
	root := filepath.Dir(c.names[0])
	for _, name := range c.names {
		for !strings.HasPrefix(name, strings.TrimSuffix(root, string(filepath.Separator))+string(filepath.Separator)) {
			root = filepath.Dir(root)
		}
	}
	order := []string{}
	for _, name := range first {
		absolute, err := filepath.Abs(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(order, absolute) {
			order = append(order, absolute)
		}
	}
	for _, name := range c.names {
		if !slices.Contains(order, name) {
			order = append(order, name)
		}
	}
	w := &recording.World{}
	for _, name := range order {
		data, ok := c.data[name]
		relative, err := filepath.Rel(root, name)
		if err != nil || !ok {
			continue
		}
		if len(w.Files) == 0 && worldfile.IsROSMap(data) { // World.File finds it by this extension
			relative = strings.TrimSuffix(relative, filepath.Ext(relative)) + ".yaml"
		}
		w.Files = append(w.Files, recording.WorldFile{Name: filepath.ToSlash(relative), Data: data})
	}
	return w, nil
}
