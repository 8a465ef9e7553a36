package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"sync"
	"testing"

	"callboard/internal/testing/systemtest"

	"golang.org/x/tools/go/packages"
)

// TestPlatforms checks the types of all packages, their tests and their dependencies for the
// platforms that there are binaries for: linux/arm stands for arm64, too. Compiling them takes
// minutes; make binaries does.
func TestPlatforms(t *testing.T) {
	systemtest.Require(t)
	t.Parallel()
	sources := &parsedFiles{goroot: run(t, "go", "env", "GOROOT")[0]}
	positions := token.NewFileSet()
	for _, platform := range [][2]string{{"linux", "arm"}, {"windows", "amd64"}, {"darwin", "arm64"}} {
		t.Run(platform[0]+"/"+platform[1], func(t *testing.T) {
			all, err := packages.Load(&packages.Config{
				Mode:      packages.LoadTypes | packages.NeedDeps | packages.NeedSyntax | packages.NeedModule,
				Env:       append(os.Environ(), "GOOS="+platform[0], "GOARCH="+platform[1], "CGO_ENABLED=0"),
				Dir:       root,
				Tests:     true,
				Fset:      positions,
				ParseFile: sources.parse,
			}, "./...")
			check(t, err)
			packages.Visit(all, nil, func(p *packages.Package) {
				for _, e := range p.Errors {
					isStandard := p.Module == nil // without its bodies, it has unused imports
					if !isStandard || e.Kind != packages.TypeError {
						t.Error(e)
					}
				}
			})
		})
	}
}

// parsedFiles parses each file once for all platforms and test variants.
type parsedFiles struct {
	goroot string
	byName sync.Map
}

// parse leaves out the function bodies of the standard library, which need no check.
func (p *parsedFiles) parse(positions *token.FileSet, name string, source []byte) (*ast.File, error) {
	if file, found := p.byName.Load(name); found {
		return file.(*ast.File), nil
	}
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(name, p.goroot) {
		for _, declaration := range file.Decls {
			if function, is := declaration.(*ast.FuncDecl); is {
				function.Body = nil
			}
		}
	}
	p.byName.Store(name, file)
	return file, nil
}
