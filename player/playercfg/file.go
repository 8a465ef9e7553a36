package playercfg

import (
	"slices"
	"strings"

	"callboard/internal/problem"
)

// Config says what to load.
type Config struct {
	Open Open   // required: returns the bytes of a file
	Name string // the main file, as Open knows it
	Port int    // of devices without one; 0: 6665
}

// File is a configuration with all that it includes.
type File struct {
	Name       string
	Global     *Section
	Plugins    []Value // that are loaded while the file is read
	Drivers    []*Driver
	Interfaces map[string]int // those that the file adds, by name: their codes

	port int
	open Open
}

// ReadFile reads a file that an option names, through Config.Open. See Section.FileName.
func (f *File) ReadFile(name string) ([]byte, error) { return f.open(name) }

func (f *File) newSection(typ string, pos problem.Place, parent *Section) *Section {
	return &Section{Type: typ, Pos: pos, Parent: parent, byName: map[string]*Field{}, file: f}
}

// Load reads the configuration of that name with all that it includes. The
// File is nil if any of the problems is an Error; Warnings tell what Player
// tolerates.
func Load(c Config) (*File, problem.List) {
	f, r := parse(c)
	if r.errors == 0 {
		f.interpret(r)
	}
	if r.errors > 0 && f.isWorld(r.List) {
		message := "this is a Stage world; expected a Player configuration (.cfg), which callboard init --world generates from it"
		return nil, problem.List{{Place: problem.Place{File: c.Name, Line: 1, Column: 1}, Message: message}}
	}
	if r.errors > 0 {
		return nil, r.sorted()
	}
	return f, r.sorted()
}

// isWorld reports whether the file is a Stage world, which has the same syntax.
func (f *File) isWorld(problems problem.List) bool {
	hasModels := false
	for _, s := range f.Global.Sections {
		switch s.Type {
		case "driver":
			return false
		case "model", "position":
			hasModels = true
		}
	}
	wasRead := slices.ContainsFunc(problems, func(p problem.Problem) bool { return p.Line > 0 })
	return hasModels || wasRead && strings.HasSuffix(strings.ToLower(f.Name), ".world")
}

func parse(c Config) (*File, *reporter) {
	f := &File{Name: c.Name, port: c.Port, open: c.Open}
	if f.port == 0 {
		f.port = defaultPort
	}
	f.Global = f.newSection("", problem.Place{File: c.Name}, nil)
	p := &parser{open: c.Open, file: f, macros: map[string]*macro{}}
	p.include(c.Name, f.Global, problem.Place{File: c.Name}, 0)
	f.units(&p.reporter)
	return f, &p.reporter
}

// units checks what lengths and angles are said to mean.
func (f *File) units(r *reporter) {
	for _, unit := range []struct{ name, known, expected, taken string }{
		{"unit_length", " m cm mm ", `"m", "cm" or "mm"`, "m"},
		{"unit_angle", " degrees radians ", `"degrees" or "radians"`, "degrees"},
	} {
		u := f.Global.Field(unit.name)
		if u == nil || len(u.Values) == 0 {
			continue
		}
		if v := u.Values[0]; !strings.Contains(unit.known, " "+v.Text+" ") {
			r.warnf(v.Pos, "%s is %q; expected %s; Player uses %s", unit.name, problem.Short(v.Text), unit.expected, unit.taken)
		}
	}
}
