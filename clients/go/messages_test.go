package callboard_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/robots"
	callboard "callboard/clients/go"
)

// tableRows returns the first word of each indented line in a type's documentation.
func tableRows(t *testing.T, typeName string) (rows []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "messages.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	docs, err := doc.NewFromFiles(files, []*ast.File{file}, "callboard")
	if err != nil {
		t.Fatal(err)
	}
	for _, documented := range docs.Types {
		for line := range strings.Lines(documented.Doc) {
			if documented.Name == typeName && strings.HasPrefix(line, "\t") {
				rows = append(rows, strings.Fields(line)[0])
			}
		}
	}
	return rows
}

// TestAliasesAreDocumented keeps the tables complete, because go doc does not follow an alias.
func TestAliasesAreDocumented(t *testing.T) {
	setByLibrary := []string{"Op", "ID", "Issued", "SelectedBy"}
	for _, alias := range []reflect.Type{reflect.TypeFor[callboard.Command](), reflect.TypeFor[callboard.Subscription]()} {
		rows := tableRows(t, alias.Name())
		for field := range alias.Fields() {
			if !slices.Contains(rows, field.Name) && !slices.Contains(setByLibrary, field.Name) {
				t.Errorf("the documentation of %s lacks the field %s", alias.Name(), field.Name)
			}
		}
	}
	rows := tableRows(t, "Command")
	for _, usage := range robots.CommandNames() {
		if name := strings.Fields(usage)[0]; !slices.Contains(rows, name) {
			t.Errorf("the documentation of Command lacks %s", usage)
		}
	}
}
