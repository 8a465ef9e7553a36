// Package golibrary assembles the Go client library as a module of its own.
//
// Embedding cannot reach a parent folder, so each top folder of the repository embeds its part.
package golibrary

import (
	_ "embed"
	"io/fs"
	"path"

	"callboard/bridge"
	"callboard/clients"
	"callboard/internal"
	"callboard/internal/newfiles"
	"callboard/player"
	"callboard/subscribe"
)

var (
	//go:embed go.mod.txt
	goMod []byte
	//go:embed go.sum.txt
	goSum []byte
)

var parts = []struct {
	folder string
	source fs.FS
}{
	{"bridge", bridge.LibrarySource},
	{"clients", clients.LibrarySource},
	{"internal", internal.LibrarySource},
	{"player", player.LibrarySource},
	{"subscribe", subscribe.LibrarySource},
}

// Files returns the files of the module. Its packages have the same import paths as in a checkout.
func Files() ([]newfiles.File, error) {
	module := []newfiles.File{{Name: "go.mod", Data: goMod}, {Name: "go.sum", Data: goSum}}
	for _, part := range parts {
		files, err := newfiles.Collect(part.source)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			f.Name = path.Join(part.folder, f.Name)
			switch f.Name {
			case "player/library_source.go": // it matches its own pattern
				continue
			case "clients/go/LICENSE":
				f.Name = "LICENSE"
			}
			module = append(module, f)
		}
	}
	return module, nil
}
