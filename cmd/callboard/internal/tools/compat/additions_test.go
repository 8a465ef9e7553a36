package compat

import (
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// checkAdditions compares the names that one language exports, and the release did not,
// with the lines of additions.txt that start with that language.
func checkAdditions(t *testing.T, language string, released, current []string) {
	t.Helper()
	list := baseline(t, "additions.txt", func(string) string {
		return "# Names exported since the last release, as LANGUAGE NAME. Each becomes a promise.\n"
	})
	intended := matches(`^`+language+` (.+)$`, list)
	added := without(current, released)
	for _, name := range without(added, intended) {
		t.Errorf("new export; hide it, or add this line to testdata/additions.txt: %s %s", language, name)
	}
	for _, name := range without(intended, added) {
		t.Errorf("testdata/additions.txt lists a name that is not a new export: %s %s", language, name)
	}
}

// without returns the names that are not among others, sorted and unique.
func without(names, others []string) []string {
	others = slices.Sorted(slices.Values(others))
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return slices.DeleteFunc(names, func(name string) bool {
		_, found := slices.BinarySearch(others, name)
		return found
	})
}

// exportedNames lists the declarations, fields and methods in a result of flatten. The members
// of an internal type are listed under its public alias, or else under the type's own name.
func exportedNames(t *testing.T, source string) []string {
	t.Helper()
	scope := importer{}.compile(t, "api", source).Scope()
	var names []string
	aliased := map[types.Type]bool{}
	for _, flat := range scope.Names() { // sorted, so exported names come first
		object := scope.Lookup(flat)
		name := unflatten(flat)
		if object.Exported() {
			names = append(names, name)
		}
		if _, isType := object.(*types.TypeName); !isType || strings.HasPrefix(flat, "_") {
			continue
		}
		target := types.Unalias(object.Type())
		if object.Exported() {
			aliased[target] = true
		} else if aliased[target] {
			continue
		}
		for _, member := range exportedMembers(target) {
			names = append(names, name+"."+member)
		}
	}
	return names
}

func exportedMembers(t types.Type) []string {
	var members []string
	if structure, ok := t.Underlying().(*types.Struct); ok {
		for field := range structure.Fields() {
			if field.Exported() {
				members = append(members, field.Name())
			} else if field.Embedded() {
				members = append(members, exportedMembers(field.Type())...)
			}
		}
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			members = append(members, method.Obj().Name())
		}
	}
	return members
}

func TestAddedNames(t *testing.T) {
	const wire = "package wire; type Note struct{ Seq int }; type Reply struct{ OK bool }"
	names := func(view string) []string {
		i := importer{}
		i.compile(t, "callboard/internal/wire", wire)
		public := i.compile(t, "callboard/view", "package view;"+view)
		return exportedNames(t, flatten([]*types.Package{public}))
	}
	const released = "type Note struct{ Seq int };"
	const imports = `import "callboard/internal/wire";`
	for source, want := range map[string][]string{
		released + "func hidden(); func (Note) size()":                  {},
		imports + "type Note = wire.Note":                               {},
		released + "const Limit = 1; func (*Note) Size()":               {"view.Limit", "view.Note.Size"},
		released + "type Sink interface{ Put() }":                       {"view.Sink", "view.Sink.Put"},
		"type head struct{ To int }; type Note struct{ head; Seq int }": {"view.Note.To"},
		imports + released + "func Ask() wire.Reply":                    {"internal/wire.Reply.OK", "view.Ask"},
	} {
		if diff := cmp.Diff(want, without(names(source), names(released))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", source, diff)
		}
	}
}
