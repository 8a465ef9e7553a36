//go:build !quick

// Package bundle joins the web UI's modules and style sheets, because each file costs a request.
// It links esbuild, so only the main package and the browser tests import it.
package bundle

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"sync"

	"github.com/evanw/esbuild/pkg/api"

	"callboard/clients/web"
)

const (
	indexName  = "index.html"
	scriptName = "page/app.js"
	stylesName = "all.css"
)

// styleLink matches a style sheet beside index.html. One in another folder would resolve its URLs differently once joined.
var styleLink = regexp.MustCompile(`<link rel="stylesheet" href="([^"/]+)">`)

// Of returns the web UI with one main script and one style sheet. Each is made when it is first
// opened, so index.html and earlyhold.js do not wait for the script.
func Of(files fs.FS) fs.FS {
	build := sync.OnceValues(func() (script, error) { return buildScript(files) })
	bundled := web.WithGenerated(files, indexName, func() ([]byte, error) { return linkJoinedStyles(files) })
	bundled = web.WithGenerated(bundled, stylesName, func() ([]byte, error) { return joinStyles(files) })
	bundled = web.WithGenerated(bundled, scriptName, func() ([]byte, error) {
		built, err := build()
		return built.code, err
	})
	return web.WithGenerated(bundled, scriptName+".map", func() ([]byte, error) {
		built, err := build()
		return built.sourceMap, err
	})
}

// linkJoinedStyles returns index.html with one link in the place of all its style sheets.
func linkJoinedStyles(files fs.FS) ([]byte, error) {
	markup, err := fs.ReadFile(files, indexName)
	next := []byte(`<link rel="stylesheet" href="` + stylesName + `">`)
	return styleLink.ReplaceAllFunc(markup, func([]byte) []byte {
		link := next
		next = nil
		return link
	}), err
}

// joinStyles returns the style sheets of index.html, in their order.
func joinStyles(files fs.FS) ([]byte, error) {
	markup, err := fs.ReadFile(files, indexName)
	if err != nil {
		return nil, err
	}
	var joined []byte
	for _, link := range styleLink.FindAllSubmatch(markup, -1) {
		sheet, err := fs.ReadFile(files, string(link[1]))
		if err != nil {
			return nil, err
		}
		joined = fmt.Appendf(joined, "/* %s */\n%s\n", link[1], sheet)
	}
	return joined, nil
}

type script struct {
	code      []byte
	sourceMap []byte
}

// buildScript keeps identifiers, so that stack traces are readable. It includes dynamic imports:
// loaded apart, they would get second copies of modules that have state.
func buildScript(files fs.FS) (script, error) {
	result := api.Build(api.BuildOptions{
		EntryPoints:      []string{scriptName},
		Outfile:          scriptName,
		Bundle:           true,
		Format:           api.FormatESModule,
		Charset:          api.CharsetUTF8,
		MinifyWhitespace: true,
		Sourcemap:        api.SourceMapLinked,
		Plugins:          []api.Plugin{readFrom(files)},
	})
	if len(result.Errors) > 0 {
		return script{}, fmt.Errorf("bundling %s: %s", scriptName, api.FormatMessages(result.Errors, api.FormatMessagesOptions{})[0])
	}
	var built script
	for _, file := range result.OutputFiles {
		if path.Ext(file.Path) == ".map" {
			built.sourceMap = file.Contents
		} else {
			built.code = file.Contents
		}
	}
	return built, nil
}

// readFrom makes esbuild read modules from files, and not from the disk.
func readFrom(files fs.FS) api.Plugin {
	return api.Plugin{Name: "embedded", Setup: func(build api.PluginBuild) {
		build.OnResolve(api.OnResolveOptions{Filter: "."}, func(module api.OnResolveArgs) (api.OnResolveResult, error) {
			if module.Kind == api.ResolveEntryPoint { // esbuild may have adapted the name to the disk
				return api.OnResolveResult{Path: scriptName, Namespace: "callboard"}, nil
			}
			return api.OnResolveResult{Path: path.Join(path.Dir(module.Importer), module.Path), Namespace: "callboard"}, nil
		})
		build.OnLoad(api.OnLoadOptions{Filter: "."}, func(module api.OnLoadArgs) (api.OnLoadResult, error) {
			source, err := fs.ReadFile(files, module.Path)
			return api.OnLoadResult{Contents: new(string(source))}, err
		})
	}}
}
