package rosdef

import (
	_ "embed"
	"sync"
)

// builtinText has a section "MSG: NAME" for each type that both ROS versions
// share, and "MSG: NAME ENCODING" for the others. A last word "earlier" marks
// the fields of older distributions.
//
//go:embed builtin.txt
var builtinText string

var builtins = sync.OnceValue(func() map[string]section { return splitSections("", builtinText) })

func findBuiltin(name, encoding string) (section, error) {
	for _, key := range []string{name + " " + encoding, name} {
		if s, ok := builtins()[key]; ok {
			return s, nil
		}
	}
	return section{}, &UnknownTypeError{name}
}

func findEarlierBuiltin(name, encoding string) (section, error) {
	if s, ok := builtins()[name+" earlier"]; ok {
		return s, nil
	}
	return findBuiltin(name, encoding)
}

// BuiltinText returns the .msg text of a built-in type, without its nested types.
// It is "" for other types.
func BuiltinText(name, encoding string) string {
	s, _ := findBuiltin(ShortName(name), encoding)
	return s.text
}

// Builtin returns a built-in type as the latest distribution defines it.
func Builtin(name, encoding string) (*Type, error) {
	return build(name, encoding, findBuiltin)
}
