package rosdef

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// ErrIDL is the error for a definition in IDL. Callers can treat it as absent.
var ErrIDL = errors.New("the definition is in IDL, expected the .msg format")

// UnknownTypeError reports a type, possibly a nested one, without a definition.
type UnknownTypeError struct{ Name string }

func (e *UnknownTypeError) Error() string {
	pkg, name := splitName(e.Name)
	return fmt.Sprintf("type %s has no definition; pass --msg-path DIR, where DIR contains %s/msg/%s.msg", e.Name, pkg, name)
}

// splitName returns a type's package and its own name, without a middle part
// such as action.
func splitName(full string) (pkg, name string) {
	pkg, name, _ = strings.Cut(full, "/")
	return pkg, path.Base(name)
}

const identifier = `[A-Za-z_][A-Za-z0-9_]*`

var (
	plainSpacing = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "", "\u00a0", " ")
	typeName     = regexp.MustCompile(`^[\w-]+(/\w+){1,2}$`)
	idlStart     = regexp.MustCompile(`(?m)^\s*(IDL: |module\s+\w+\s*\{)`)
	// The groups are the type, a string's bound, the brackets, "<=" and the length in
	// them, the name, and the rest.
	declaration = regexp.MustCompile(`^([\w/-]+)(?:<=(\d+))?(\[(<=)?(\d*)\])?\s+(` + identifier + `)($|[\s=#].*)`)
)

// section is the definition of one type, without those of nested types.
type section struct {
	text   string
	origin string // a file or a type, for errors
}

// source returns a type's definition or an UnknownTypeError.
type source func(name, encoding string) (section, error)

// parser builds the types of one definition.
type parser struct {
	cdr      bool
	encoding string
	sources  []source
	types    map[string]*Type
	open     []string // the types that are being built, outermost first
}

// Parse builds a message type from a definition as bags and bridges carry it: the
// type's own .msg text, then each nested type after a line "MSG: NAME". A nested
// type that is missing there may be a built-in one. The encoding is ROS1 or CDR.
func Parse(name, encoding, definition string) (*Type, error) {
	return new(Library).parse(name, encoding, definition)
}

func (l *Library) parse(name, encoding, definition string) (*Type, error) {
	if len(definition) > maxDefinition {
		return nil, fmt.Errorf("the definition has %d bytes, expected at most %d", len(definition), maxDefinition)
	}
	sections := splitSections(ShortName(name), definition)
	findCarried := func(name, _ string) (section, error) {
		if s, ok := sections[name]; ok {
			return s, nil
		}
		return section{}, &UnknownTypeError{name}
	}
	t, err := build(name, encoding, findCarried, findBuiltin, l.findFile)
	if err != nil && idlStart.MatchString(definition) {
		return nil, ErrIDL
	}
	return t, err
}

// build takes each definition from the first source that has it.
func build(name, encoding string, sources ...source) (*Type, error) {
	if encoding != ROS1 && encoding != CDR {
		return nil, fmt.Errorf("the message encoding is %.40q, expected ros1 or cdr", encoding)
	}
	p := parser{encoding: encoding, cdr: encoding == CDR, sources: sources, types: map[string]*Type{}}
	return p.message(ShortName(name))
}

// splitSections returns the sections of a definition by type. Of two with one
// name, the first is used.
func splitSections(name, definition string) map[string]section {
	sections := map[string]section{}
	start := 0
	end := 0
	keep := func() {
		if _, ok := sections[name]; !ok {
			sections[name] = section{definition[start:end], name}
		}
	}
	for line := range strings.Lines(definition) {
		if next, ok := strings.CutPrefix(strings.TrimSpace(line), "MSG:"); ok {
			if end > 0 {
				keep()
			}
			name = ShortName(strings.TrimSpace(next))
			start = end + len(line)
		}
		end += len(line)
	}
	keep()
	return sections
}

func (p *parser) find(name string) (section, error) {
	for _, find := range p.sources {
		s, err := find(name, p.encoding)
		if _, unknown := errors.AsType[*UnknownTypeError](err); !unknown {
			return s, err
		}
	}
	return section{}, &UnknownTypeError{name}
}

func (p *parser) message(name string) (*Type, error) {
	switch {
	case p.types[name] != nil:
		return p.types[name], nil
	case !typeName.MatchString(name):
		return nil, fmt.Errorf("the type name is %.80q, expected PACKAGE/TYPE", name)
	case slices.Contains(p.open, name):
		return nil, fmt.Errorf("the definition is recursive: %s contains %s", strings.Join(p.open, " contains "), name)
	case len(p.open) >= maxDepth:
		return nil, fmt.Errorf("%s nests more than %d levels of messages", p.open[0], maxDepth)
	}
	definition, err := p.find(name)
	if err != nil {
		return nil, err
	}
	t := &Type{Name: name, Kind: Message, cdr: p.cdr}
	p.open = append(p.open, name)
	err = p.addLines(t, definition)
	p.open = p.open[:len(p.open)-1]
	if err != nil {
		return nil, err
	}
	t.measure()
	t.markTimes()
	p.types[name] = t
	return t, t.checkLimits()
}

// lineError is an error with its place in a definition.
type lineError struct {
	origin string
	line   int
	err    error
}

func (e *lineError) Error() string { return fmt.Sprintf("%s:%d: %v", e.origin, e.line, e.err) }
func (e *lineError) Unwrap() error { return e.err }

func (p *parser) addLines(t *Type, definition section) error {
	text := plainSpacing.Replace(definition.text)
	names := map[string]bool{}
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.Trim(line, " \t\n\x00")
		if strings.Trim(line, "=") == "" || line[0] == '#' {
			continue
		}
		err := p.addDeclaration(t, line, names)
		if _, placed := errors.AsType[*lineError](err); placed {
			return err
		}
		if err != nil {
			return &lineError{definition.origin, number, err}
		}
	}
	return nil
}

// addDeclaration adds a field or a constant. A default value is checked, but
// not kept: every message contains every field.
func (p *parser) addDeclaration(t *Type, line string, names map[string]bool) error {
	parts := declaration.FindStringSubmatch(line)
	if parts == nil {
		return fmt.Errorf("the line is %.80q, expected TYPE NAME", line)
	}
	name := parts[6]
	rest := strings.TrimSpace(parts[7])
	fieldType, err := p.elementType(t.Name, parts[1], parts[2])
	if err == nil && parts[3] != "" {
		fieldType, err = arrayOf(fieldType, parts[4] != "", parts[5])
	}
	if err != nil {
		return err
	}
	if fieldType.Kind != String || rest != "" && rest[0] == '#' {
		rest, _, _ = strings.Cut(rest, "#")
	}
	if value, ok := strings.CutPrefix(rest, "="); ok {
		t.Constants = append(t.Constants, Constant{fieldType.Name, name, strings.TrimSpace(value)})
		return nil
	}
	if rest = strings.TrimSpace(rest); rest != "" && !isDefault(fieldType, rest) {
		return fmt.Errorf("%.80q follows the field %s, expected a default value or a comment", rest, name)
	}
	if names[name] {
		return fmt.Errorf("the field %s is declared twice", name)
	}
	names[name] = true
	t.Fields = append(t.Fields, Field{name, fieldType})
	return nil
}

func isDefault(t *Type, text string) bool {
	switch t.Kind {
	case Array:
		return text[0] == '['
	case Bool:
		_, err := strconv.ParseBool(strings.ToLower(text))
		return err == nil
	case Int, Uint, Float:
		_, floatErr := strconv.ParseFloat(text, 64)
		_, intErr := strconv.ParseInt(text, 0, 64)
		return floatErr == nil || intErr == nil
	}
	return t.Kind == String
}

// elementType resolves a type name in the definition of owner.
func (p *parser) elementType(owner, name, bound string) (*Type, error) {
	t := primitive(name, p.cdr)
	if bound != "" {
		if t == nil || t.Kind != String {
			return nil, fmt.Errorf("%s has a bound, which only a string can have", name)
		}
		var err error
		t.Name += "<=" + bound
		t.bound, err = parseLength(bound, maxSize)
		return t, err
	}
	switch {
	case t != nil:
		return t, nil
	case !p.cdr && (name == "time" || name == "duration"):
		return ros1Clock(name), nil
	case name == "time":
		name = "builtin_interfaces/Time"
	case name == "duration":
		name = "builtin_interfaces/Duration"
	case !strings.Contains(name, "/"):
		pkg, _, _ := strings.Cut(owner, "/")
		if name == "Header" && !p.definesHeader(pkg) {
			pkg = "std_msgs"
		}
		name = pkg + "/" + name
	}
	return p.message(ShortName(name))
}

// definesHeader reports whether Header means a type of the package itself, which
// only ROS 2 allows.
func (p *parser) definesHeader(pkg string) bool {
	if !p.cdr {
		return false
	}
	_, err := p.find(pkg + "/Header")
	return err == nil
}

func parseLength(digits string, limit int) (int, error) {
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 || n > limit {
		return 0, fmt.Errorf("the length is %.40q, expected 1 to %d", digits, limit)
	}
	return n, nil
}

func arrayOf(elem *Type, bounded bool, length string) (*Type, error) {
	t := &Type{Name: elem.Name + "[" + length + "]", Kind: Array, Elem: elem, cdr: elem.cdr}
	var err error
	switch {
	case bounded:
		t.Name = elem.Name + "[<=" + length + "]"
		t.bound, err = parseLength(length, maxSize)
	case length != "" && elem.minSize == 0:
		t.Length, err = parseLength(length, maxEmptyValues)
	case length != "":
		t.Length, err = parseLength(length, maxSize)
	}
	t.measure()
	return t, err
}

// markTimes notes whether the type is a time, and where its header is.
func (t *Type) markTimes() {
	if t.Name == "builtin_interfaces/Time" || t.Name == "builtin_interfaces/Duration" {
		t.clock = len(t.Fields) == 2 && t.Fields[0].Type.width == 4 && t.Fields[1].Type.width == 4
	}
	if i := t.FieldIndex("header"); i >= 0 {
		header := t.Fields[i].Type
		if stamp := header.FieldIndex("stamp"); stamp >= 0 && header.Fields[stamp].Type.clock {
			t.header = i + 1
		}
	}
}
