package bundled

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/stagecfg"
	"callboard/player/regular"
	"callboard/player/run"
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
	var paths, conflicts []string
	var missing []run.WorldFile
	for _, f := range files {
		f.Name = filepath.Join(dir, f.Name)
		paths = append(paths, f.Name)
		if _, err := os.Lstat(f.Name); err != nil {
			missing = append(missing, f)
		} else if data, err := regular.Read(f.Name, int64(len(f.Data))); err != nil || !bytes.Equal(data, f.Data) {
			conflicts = append(conflicts, f.Name)
		}
	}
	if conflicts != nil {
		return nil, fmt.Errorf("exporting would overwrite %s; choose another directory", strings.Join(conflicts, ", "))
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	for _, f := range missing {
		if err := create(f.Name, f.Data); err != nil {
			return nil, err
		}
	}
	return paths, nil
}

// exportedFiles returns a world and the files that Export writes. It generates the Player
// configuration of a world that has none.
func exportedFiles(b worlds.Bundle) (*worldfile.World, []run.WorldFile, error) {
	world, files, err := Load(b)
	if err != nil {
		return nil, nil, err
	}
	cfg := run.WorldFile{Name: nameOf(b) + ".cfg"}
	if cfg.Data, err = worlds.Open(cfg.Name); err != nil {
		cfg.Data, err = stagecfg.Generate(world, b.File, stagecfg.DefaultPort)
	}
	files = append(files, cfg)
	return world, append(files, configurations(b)...), err
}

// create writes a new file, and removes it if it is incomplete.
func create(name string, data []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}

// configurations returns a world's broker configuration, rules, configuration for real Stage and zones, if it has any.
func configurations(b worlds.Bundle) (files []run.WorldFile) {
	for _, name := range []string{nameOf(b) + ".toml", nameOf(b) + "-rules.toml", nameOf(b) + "-stage.cfg"} {
		if data, err := worlds.Open(name); err == nil {
			files = append(files, run.WorldFile{Name: name, Data: data})
		}
	}
	if len(b.Zones) == 0 {
		return files
	}
	text := fmt.Appendf(nil, "# The zones of %s, in metres. Pass this file to --config.\n\n[zones]\n", b.File)
	for _, zone := range slices.Sorted(maps.Keys(b.Zones)) {
		var corners []string
		for _, c := range b.Zones[zone] {
			corners = append(corners, fmt.Sprintf("[%g, %g]", c[0], c[1]))
		}
		text = fmt.Appendf(text, "%s = [%s]\n", zone, strings.Join(corners, ", "))
	}
	return append(files, run.WorldFile{Name: nameOf(b) + "-zones.toml", Data: text})
}
