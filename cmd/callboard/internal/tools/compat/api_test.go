package compat

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// growing lists the counts and format versions whose value may increase.
// docs/6-brokers/upgrading.md must name each one.
var growing = []string{"subscribe/view.NumKinds"}

func TestGoAPI(t *testing.T) {
	describe := func(tree string) string {
		return flatten(slices.DeleteFunc(load(t, tree, "./..."), func(p *types.Package) bool { return !isPublic(p) }))
	}
	released := baseline(t, "api.go.gz", describe)
	current := describe(root)
	for _, change := range incompatible(t, released, current) {
		t.Error(change)
	}
	checkAdditions(t, "go", exportedNames(t, released), exportedNames(t, current))
	manual := read(t, root, "docs/6-brokers/upgrading.md")
	for _, name := range growing {
		if !strings.Contains(manual, name[strings.LastIndex(name, "/")+1:]) {
			t.Errorf("docs/6-brokers/upgrading.md does not mention %s", name)
		}
	}
}

// load returns the types of packages as they are on Linux.
func load(t *testing.T, tree string, patterns ...string) (all []*types.Package) {
	t.Helper()
	config := packages.Config{Mode: packages.NeedName | packages.NeedFiles | packages.NeedTypes, Dir: tree, Env: append(os.Environ(), "GOOS=linux")}
	loaded, err := packages.Load(&config, patterns...)
	check(t, err)
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
		watch(t, p.Dir)
		all = append(all, p.Types)
	}
	return all
}

// importer maps import paths to packages.
type importer map[string]*types.Package

func (i importer) Import(path string) (*types.Package, error) {
	if i[path] == nil {
		return nil, fmt.Errorf("package %s is not loaded", path)
	}
	return i[path], nil
}

// compile type-checks the declarations of one file, and adds it and its imports to i.
func (i importer) compile(t *testing.T, path, source string) *types.Package {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	check(t, err)
	var missing []string
	for _, spec := range file.Imports {
		if path := strings.Trim(spec.Path.Value, `"`); i[path] == nil {
			missing = append(missing, path)
		}
	}
	if len(missing) > 0 {
		for _, p := range load(t, root, missing...) {
			i[p.Path()] = p
		}
	}
	config := types.Config{Importer: i, IgnoreFuncBodies: true}
	i[path], err = config.Check(path, files, []*ast.File{file}, nil)
	check(t, err)
	return i[path]
}

// incompatible returns the breaking changes between two results of flatten.
func incompatible(t *testing.T, before, after string) (changes []string) {
	t.Helper()
	for _, change := range apidiff.Changes(importer{}.compile(t, "api", before), importer{}.compile(t, "api", after)).Changes {
		if message := unflatten(change.Message); !change.Compatible && !grew(message) {
			changes = append(changes, message)
		}
	}
	return changes
}

func grew(message string) bool {
	name, change, _ := strings.Cut(message, ": ")
	var from, to int
	_, err := fmt.Sscanf(change, "value changed from %d to %d", &from, &to)
	return err == nil && to > from && slices.Contains(growing, name)
}

// TestIncompatible moves types to an internal package behind aliases, and then edits them.
func TestIncompatible(t *testing.T) {
	const moved = `
		type ID int
		type Head struct{ Seq int }
		type Note struct { Head; To ID; hidden int }
		type Message interface{ sealed() }
		type Sink interface{ Put(Note) }
		type List[T any] struct{ Items []T }
		func (Note) sealed() {}
		func (Note) Size() int
	`
	const kept = "const NumKinds, Limit, Rate = 5, 7, 0.1; func Send(ID, List[Note])"
	const aliases = `import "callboard/internal/wire"
		type ( ID = wire.ID; Head = wire.Head; Note = wire.Note; Message = wire.Message; Sink = wire.Sink )
		type List[T any] = wire.List[T]
	`
	describe := func(wire, view string) string {
		i := importer{}
		i.compile(t, "callboard/internal/wire", "package wire;"+wire)
		return flatten([]*types.Package{
			i.compile(t, "callboard/subscribe/view", "package view;"+view),
			i.compile(t, "callboard/node", `package node; import "callboard/subscribe/view"; var Last view.Note`),
		})
	}
	before := describe("", moved+kept)
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"hidden int", "Added string", ""},
		{"5, 7", "6, 7", ""},
		{"5, 7", "4, 7", "NumKinds: value changed"},
		{"5, 7", "5, 8", "Limit: value changed"},
		{"0.1", "0.2", "Rate: value changed"},
		{"To ID;", "", "subscribe/view.Note.To: removed"},
		{"Head; To", "Head Head; To", "Note.Seq: removed"},
		{"hidden int", "hidden []int", "old is comparable, new is not"},
		{"(Note) Size", "(*Note) Size", "Size: removed"},
		{"func (Note) sealed() {}", "", "no longer implements"},
		{"Put(Note)", "Put(Note); Close()", "Close: added"},
		{"Items []T", "Items *T", "Items: changed"},
		{"Send(ID", "Send(int", "Send: changed"},
		{"List[Note]", "List[Head]", "Send: changed"},
	} {
		edit := strings.NewReplacer(c.from, c.to).Replace
		got := strings.Join(incompatible(t, before, describe(edit(moved), edit(aliases+kept))), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%q to %q: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}
