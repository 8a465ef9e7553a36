package bundled

import (
	"fmt"
	"path/filepath"
	"strings"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/internal/newfiles"
	"callboard/internal/sorting"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// Export writes a world with its includes, bitmaps and configurations to dir, and returns
// their paths. It keeps an identical file, since worlds share includes. If an existing
// file differs, it writes nothing.
func Export(b worlds.Bundle, dir string) ([]string, error) {
	_, files, err := exportedFiles(b)
	if err != nil {
		return nil, err
	}
	var paths []string
	var exported []newfiles.File
	for _, f := range files {
		paths = append(paths, filepath.Join(dir, f.Name))
		exported = append(exported, newfiles.File(f))
	}
	if err := newfiles.Export(dir, exported); err != nil {
		return nil, err
	}
	return paths, nil
}

// exportedFiles returns a world and the files that Export writes. It generates the Player
// configuration of a world that has none.
func exportedFiles(b worlds.Bundle) (*worldfile.World, []recording.WorldFile, error) {
	world, files, err := Load(b)
	if err != nil {
		return nil, nil, err
	}
	cfg := recording.WorldFile{Name: nameOf(b) + ".cfg"}
	if cfg.Data, err = worlds.Open(cfg.Name); err != nil {
		cfg.Data, _, err = stagecfg.Generate(world, b.File, stagecfg.DefaultPort)
	}
	files = append(files, cfg)
	return world, append(files, configurations(b)...), err
}

// configurations returns a world's broker configuration, rules, configuration for real Stage and zones, if it has any.
func configurations(b worlds.Bundle) (files []recording.WorldFile) {
	for _, name := range []string{nameOf(b) + ".toml", nameOf(b) + "-rules.toml", nameOf(b) + "-stage.cfg"} {
		if data, err := worlds.Open(name); err == nil {
			files = append(files, recording.WorldFile{Name: name, Data: data})
		}
	}
	if len(b.Zones) == 0 {
		return files
	}
	text := fmt.Appendf(nil, "# The zones of %s, in metres. Pass this file to --config.\n\n[zones]\n", b.File)
	for _, zone := range sorting.Keys(b.Zones) {
		var corners []string
		for _, c := range b.Zones[zone] {
			corners = append(corners, fmt.Sprintf("[%g, %g]", c[0], c[1]))
		}
		text = fmt.Appendf(text, "%s = [%s]\n", zone, strings.Join(corners, ", "))
	}
	return append(files, recording.WorldFile{Name: nameOf(b) + "-zones.toml", Data: text})
}
