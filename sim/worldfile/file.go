package worldfile

import "callboard/internal/problem"

// File is a world file as parsed: includes spliced in, macros applied.
type File struct {
	Name string
	// World holds the properties and the entities of the top level.
	World Entity
	// FoundOnPath maps the missing path of an include to the file that the include path has for it.
	FoundOnPath map[string]string

	// Includes has the file of each include, by the place of its name. Built-in includes have none.
	Includes map[problem.Place]string

	parameters  map[string]string // see World.Parameters
	stageFolder string            // see parser
	files       []string          // in the order in which they were opened
	isBlank     bool
	builtIns    problem.List // see World.BuiltInIncludes
}

// Entity is an entity of a File: what stands before the bracket and in it.
type Entity struct {
	Pos        problem.Place
	Word       string // as written: a type's name or a macro's
	Type       string // the built-in type
	Properties []*Property
	Children   []*Entity
}

// Property is a name and its values, all kept as text.
type Property struct {
	Pos    problem.Place
	Name   string
	Values []string
	Used   bool // something has read it
}

// Get returns the property of that name, the last one if there are several, or
// nil; it counts as read.
func (e *Entity) Get(name string) *Property {
	for i := len(e.Properties) - 1; i >= 0; i-- {
		if p := e.Properties[i]; p.Name == name {
			p.Used = true
			return p
		}
	}
	return nil
}
