//go:build !quick

package manual

import (
	"fmt"
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

type declaredMetric struct {
	name, kind, help string
	labels           []string
}

// declaredMetrics reads the metric declarations from the source. A scrape would
// miss the parts that are not configured and the metrics that have no sample yet.
func declaredMetrics(t *testing.T) []declaredMetric {
	t.Helper()
	var all []declaredMetric
	err := filepath.WalkDir("../../../../../bridge", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := gotoken.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil || file.Name.Name == "metric" {
			return err
		}
		s := metricScanner{t: t, files: files, wrappers: map[string]*ast.FuncLit{}}
		s.findWrappers(file)
		s.scan(file, stringScope{})
		all = append(all, s.found...)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(all, func(a, b declaredMetric) int { return strings.Compare(a.name, b.name) })
	return all
}

// metricScanner finds the calls of package metric's constructors in one file. It
// follows wrappers: functions of that file whose first parameters are name and help.
type metricScanner struct {
	t        *testing.T
	files    *gotoken.FileSet
	wrappers map[string]*ast.FuncLit
	found    []declaredMetric
}

// metricWrapper returns the wrapper that a node declares, or nil.
func metricWrapper(node ast.Node) (name string, f *ast.FuncLit) {
	switch n := node.(type) {
	case *ast.FuncDecl:
		name, f = n.Name.Name, &ast.FuncLit{Type: n.Type, Body: n.Body}
	case *ast.AssignStmt:
		name = fmt.Sprint(n.Lhs[0])
		f, _ = n.Rhs[0].(*ast.FuncLit)
	}
	if f != nil && f.Type.Params.NumFields() > 0 {
		if names := f.Type.Params.List[0].Names; len(names) > 1 && names[0].Name == "name" && names[1].Name == "help" {
			return name, f
		}
	}
	return "", nil
}

func (s *metricScanner) findWrappers(file *ast.File) {
	for node := range ast.Preorder(file) {
		if name, f := metricWrapper(node); f != nil {
			s.wrappers[name] = f
		}
	}
}

func (s *metricScanner) scan(root ast.Node, scope stringScope) {
	ast.Inspect(root, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.ValueSpec:
			for i, value := range n.Values {
				scope[n.Names[i].Name] = scope.evaluate(value)
			}
		case *ast.CallExpr:
			switch callee := n.Fun.(type) {
			case *ast.SelectorExpr:
				s.declare(callee.Sel.Name, n, scope)
			case *ast.Ident:
				if f := s.wrappers[callee.Name]; f != nil {
					s.scan(f.Body, scope.bind(f.Type, n.Args))
				}
			}
		}
		_, wrapper := metricWrapper(node)
		return wrapper == nil
	})
}

func (s *metricScanner) declare(callee string, call *ast.CallExpr, scope stringScope) {
	constructors := []string{"NewFamily", "Func", "Counter", "Counters", "Gauge", "Histogram"}
	if !slices.Contains(constructors, callee) || len(call.Args) < 2 {
		return
	}
	args := scope.evaluate(call.Args...)
	if len(scope.evaluate(call.Args[:2]...)) != 2 || !strings.HasPrefix(args[0], "callboard_") {
		s.t.Fatalf("%s: cannot determine the metric's name and help", s.files.Position(call.Pos()))
	}
	kind := "gauge"
	if callee == "Histogram" {
		kind = "histogram"
	} else if strings.HasSuffix(args[0], "_total") {
		kind = "counter"
	}
	slices.Sort(args[2:])
	s.found = append(s.found, declaredMetric{name: args[0], kind: kind, help: args[1], labels: args[2:]})
}

// stringScope maps identifiers to the strings that they hold.
type stringScope map[string][]string

// bind returns the scope of a function that is called with args.
func (s stringScope) bind(f *ast.FuncType, args []ast.Expr) stringScope {
	inner := maps.Clone(s)
	for _, field := range f.Params.List {
		for _, name := range field.Names {
			n := 1
			if _, variadic := field.Type.(*ast.Ellipsis); variadic {
				n = len(args)
			}
			inner[name.Name], args = s.evaluate(args[:n]...), args[n:]
		}
	}
	return inner
}

// evaluate flattens constant strings and string slices, and skips other expressions.
func (s stringScope) evaluate(expressions ...ast.Expr) (values []string) {
	for _, expression := range expressions {
		switch e := expression.(type) {
		case *ast.BasicLit:
			if text, err := strconv.Unquote(e.Value); err == nil {
				values = append(values, text)
			}
		case *ast.Ident:
			values = append(values, s[e.Name]...)
		case *ast.BinaryExpr:
			if parts := s.evaluate(e.X, e.Y); e.Op == gotoken.ADD && len(parts) == 2 {
				values = append(values, parts[0]+parts[1])
			}
		case *ast.CompositeLit:
			values = append(values, s.evaluate(e.Elts...)...)
		case *ast.CallExpr:
			if callee, ok := e.Fun.(*ast.Ident); ok && callee.Name == "append" {
				values = append(values, s.evaluate(e.Args...)...)
			}
		}
	}
	return values
}

// TestReferenceCoversScrape compares the declarations with the list that package
// bridge checks against a running broker.
func TestReferenceCoversScrape(t *testing.T) {
	declared := map[string]bool{}
	for _, m := range declaredMetrics(t) {
		declared[fmt.Sprintf("%s %s {%s} %s\n", m.name, m.kind, strings.Join(m.labels, ","), m.help)] = true
	}
	scraped, err := os.ReadFile("../../../../../bridge/testdata/metrics.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(scraped)) {
		if !declared[line] {
			t.Errorf("the reference lacks %s", line)
		}
	}
}
