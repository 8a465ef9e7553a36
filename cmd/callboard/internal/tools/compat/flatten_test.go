package compat

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// separator replaces the slashes and the dot of a qualified name. Go treats it as a letter.
const separator = "ǀ"

// flatten returns the API of the public packages as the source of a single package.
// apidiff follows an alias only within a package, so this lets a type move to another
// package behind an alias while its fields and methods are still compared.
func flatten(public []*types.Package) string {
	f := flattener{packages: map[string]*types.Package{}, imports: map[string]bool{}, declarations: map[string]string{}}
	f.moved = movedGenerics(public)
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			if object := p.Scope().Lookup(name); object.Exported() {
				f.declare(object)
			}
		}
	}
	var source strings.Builder
	source.WriteString("package api\n")
	for _, path := range slices.Sorted(maps.Keys(f.imports)) {
		fmt.Fprintf(&source, "import %s %q\n", identifier(path), path)
	}
	for _, name := range slices.Sorted(maps.Keys(f.declarations)) {
		source.WriteString(f.declarations[name] + "\n")
	}
	return source.String()
}

type flattener struct {
	packages     map[string]*types.Package
	imports      map[string]bool
	declarations map[string]string
	moved        map[types.Object]types.Object
}

// movedGenerics maps internal generic types to their public aliases. apidiff cannot
// follow a generic alias, so such a type is declared under the name of its alias.
func movedGenerics(public []*types.Package) map[types.Object]types.Object {
	moved := map[types.Object]types.Object{}
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			alias, ok := p.Scope().Lookup(name).Type().(*types.Alias)
			if !ok || !alias.Obj().Exported() || alias.TypeParams().Len() == 0 {
				continue
			}
			target, ok := alias.Rhs().(*types.Named)
			same := func(a types.Type, p *types.TypeParam) bool { return a == p }
			if ok && !isPublic(target.Obj().Pkg()) &&
				slices.EqualFunc(slices.Collect(target.TypeArgs().Types()), slices.Collect(alias.TypeParams().TypeParams()), same) {
				moved[target.Obj()] = alias.Obj()
			}
		}
	}
	return moved
}

var (
	identifier    = strings.NewReplacer("/", separator, ".", "_", "-", "_").Replace
	qualifiedName = regexp.MustCompile(`«(.*?)»\.(\w+)`)
	flatName      = regexp.MustCompile(`[Cc]allboard` + separator + `([\w` + separator + `]+)` + separator)
)

// unflatten restores the qualified names in a message of apidiff.
func unflatten(message string) string {
	return strings.ReplaceAll(flatName.ReplaceAllString(message, "$1."), separator, "/")
}

func inModule(p *types.Package) bool { return strings.HasPrefix(p.Path(), "callboard/") }

func isPublic(p *types.Package) bool {
	// Tests in several top-level folders share these, so no internal folder can hold them.
	if p.Path() == "callboard/bridge/rigtest" || p.Path() == "callboard/player/systemtest" {
		return false
	}
	return inModule(p) && p.Name() != "main" && !strings.Contains(p.Path()+"/", "/internal/")
}

// declare adds an object and the types that it mentions. It returns the object's flat
// name, which is exported if another module can refer to the object.
func (f *flattener) declare(object types.Object) string {
	if alias := f.moved[object]; alias != nil {
		object = alias
	}
	name := identifier(object.Pkg().Path() + "/" + object.Name())
	if object.Exported() && isPublic(object.Pkg()) {
		name = "C" + name[1:]
	}
	if _, seen := f.declarations[name]; !seen {
		f.declarations[name] = "" // ends the recursion
		f.declarations[name] = f.declaration(name, object)
	}
	return name
}

func (f *flattener) declaration(name string, object types.Object) string {
	switch object := object.(type) {
	case *types.Const:
		return "const " + name + " = " + f.constant(object)
	case *types.Var:
		return "var " + name + " " + f.typ(object.Type())
	case *types.Func:
		return "func " + name + f.signature(object) + " {}"
	}
	if alias, ok := object.Type().(*types.Alias); ok {
		if target, ok := alias.Rhs().(*types.Named); ok && f.moved[target.Obj()] == object {
			return f.named(name, target.Origin())
		}
		parameters, _ := f.typeParameters(alias.TypeParams())
		return "type " + name + parameters + " = " + f.typ(alias.Rhs())
	}
	return f.named(name, object.Type().(*types.Named))
}

func (f *flattener) typ(t types.Type) string {
	marked := types.TypeString(t, func(p *types.Package) string {
		f.packages[p.Path()] = p
		return "«" + p.Path() + "»"
	})
	return qualifiedName.ReplaceAllStringFunc(marked, func(name string) string {
		parts := qualifiedName.FindStringSubmatch(name)
		// apidiff ignores the type arguments of imported types, so iterators are copied too.
		if p := f.packages[parts[1]]; inModule(p) || p.Path() == "iter" {
			return f.declare(p.Scope().Lookup(parts[2]))
		}
		f.imports[parts[1]] = true
		return identifier(parts[1]) + "." + parts[2]
	})
}

func (f *flattener) signature(function types.Object) string {
	// The compiler names results #rv1, … in a function that returns from a range over a function.
	return strings.ReplaceAll(strings.TrimPrefix(f.typ(function.Type()), "func"), "#rv", "rv")
}

func (f *flattener) constant(c *types.Const) string {
	value := c.Val().ExactString()
	if c.Val().Kind() == constant.Float {
		value = "1.0 * " + value // the exact form is a fraction of integers
	}
	if c.Type() == types.Typ[types.UntypedRune] {
		return `'\x00' + ` + value
	}
	if basic, ok := c.Type().(*types.Basic); ok && basic.Info()&types.IsUntyped != 0 {
		return value
	}
	return f.typ(c.Type()) + "(" + value + ")"
}

// typeParameters formats a list with and without its constraints.
func (f *flattener) typeParameters(list *types.TypeParamList) (parameters, arguments string) {
	if list.Len() == 0 {
		return "", ""
	}
	for p := range list.TypeParams() {
		parameters += p.Obj().Name() + " " + f.typ(p.Constraint()) + ","
		arguments += p.Obj().Name() + ","
	}
	return "[" + parameters + "]", "[" + arguments + "]"
}

// named declares a type with its exported fields and methods, including promoted ones.
func (f *flattener) named(name string, t *types.Named) string {
	parameters, arguments := f.typeParameters(t.TypeParams())
	source := "type " + name + parameters + " "
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		direct, promoted := f.fields(t)
		if !types.Comparable(t) {
			direct += "\t_ func()\n"
		}
		if promoted != "" {
			direct += "\t_" + name + arguments + "\n"
			source = "type _" + name + parameters + " struct {\n" + promoted + "}\n" + source
		}
		source += "struct {\n" + direct + "}"
	case *types.Interface:
		return source + f.typ(underlying)
	default:
		source += f.typ(underlying)
	}
	byValue := types.NewMethodSet(t)
	for selection := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		method, receiver := selection.Obj(), name+arguments
		if byValue.Lookup(method.Pkg(), method.Name()) == nil {
			receiver = "*" + receiver
		}
		if method.Exported() || sealsInterface(t, method) {
			source += "\nfunc (" + receiver + ") " + method.Name() + f.signature(method) + " {}"
		}
	}
	return source
}

// sealsInterface reports whether t needs an unexported method to implement an exported interface.
func sealsInterface(t *types.Named, method types.Object) bool {
	scope := method.Pkg().Scope()
	return inModule(method.Pkg()) && slices.ContainsFunc(scope.Names(), func(name string) bool {
		object := scope.Lookup(name)
		i, ok := object.Type().Underlying().(*types.Interface)
		return ok && object.Exported() && types.NewMethodSet(i).Lookup(method.Pkg(), method.Name()) != nil &&
			types.Implements(types.NewPointer(t), i)
	})
}

// fields separates the fields that a composite literal can set from the promoted ones.
// An embedded field becomes a named one, because flattening renames its type.
func (f *flattener) fields(t *types.Named) (direct, promoted string) {
	seen := map[*types.Var]bool{}
	for queue := []types.Type{t}; len(queue) > 0; queue = queue[1:] {
		switch next := queue[0].Underlying().(type) {
		case *types.Pointer:
			queue = append(queue, next.Elem())
		case *types.Struct:
			for field := range next.Fields() {
				if field.Embedded() && !seen[field] {
					queue = append(queue, field.Type())
				}
				selected, path, _ := types.LookupFieldOrMethod(t, true, nil, field.Name())
				if selected == field && !seen[field] {
					if line := "\t" + field.Name() + " " + f.typ(field.Type()) + "\n"; len(path) == 1 {
						direct += line
					} else {
						promoted += line
					}
				}
				seen[field] = true
			}
		}
	}
	return direct, promoted
}
