package bridge_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// expensiveType matches the types whose generic methods Go compiles again in each package that reaches them.
var expensiveType = regexp.MustCompile(`\b(atomic\.Pointer|sync\.Map|zstd\.(En|De)coder)\b`)

func TestFieldsAreCheapToCompile(t *testing.T) {
	positions := token.NewFileSet()
	for _, p := range packages(t) {
		name := strings.TrimPrefix(p.ImportPath, "callboard/")
		isLibrary := name == "clients/go" || slices.Contains(libraryImports, name)
		if isLibrary || isTestHelper(name) {
			continue
		}
		sources, err := filepath.Glob(filepath.Join("..", name, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, source := range sources {
			if strings.HasSuffix(source, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(positions, source, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, field := range structFields(file) {
				if found := expensiveType.FindString(types.ExprString(field.Type)); found != "" {
					t.Errorf("%s: a field of type %s slows the build of each package that reaches it; use internal/concurrent or an interface",
						positions.Position(field.Pos()), found)
				}
			}
		}
	}
}

func structFields(file *ast.File) (fields []*ast.Field) {
	for node := range ast.Preorder(file) {
		if structType, ok := node.(*ast.StructType); ok {
			fields = append(fields, structType.Fields.List...)
		}
	}
	return fields
}
