package worldfile

import (
	"slices"

	"callboard/internal/problem"
)

// Open opens a file by a name that is relative as the world file's own name is,
// or absolute, and returns its bytes. Only Load calls it, while it runs.
type Open func(name string) ([]byte, error)

// Load reads the world file of that name with all that it includes. The World
// is nil if any of the problems is an Error; Warnings tell what was tolerated,
// put right or left out.
//
// The file may also be a ROS map (see IsROSMap), which loads as a world without robots.
//
// An include that is missing is sought in the folders of includePath, which stands for STAGEPATH.
func Load(open Open, name string, includePath ...string) (*World, problem.List) {
	text, err := open(name)
	if err == nil && IsROSMap(text) {
		w, problems := loadROSMap(open, name, text)
		if w != nil {
			w.Warnings = slices.Clone(problems)
		}
		return w, problems
	}
	if err == nil {
		if problems := refuseOtherFile(name, text); problems != nil {
			return nil, problems
		}
	}
	return loadStage(func(file string) ([]byte, error) {
		if file == name {
			return text, err
		}
		return open(file)
	}, name, includePath)
}

func loadStage(open Open, name string, includePath []string) (*World, problem.List) {
	f, problems := Parse(open, name, includePath...)
	if f == nil {
		return nil, problems
	}
	if f.isBlank {
		problems.Warnf(problem.Place{File: name, Line: 1, Column: 1}, "the file is empty, so the world has no walls or robots")
	}
	w, more := interpret(f, open)
	problems = append(problems, more...)
	problems.Sort(f.files)
	if problems.First() != nil {
		return nil, problems
	}
	w.Warnings = slices.Clone(problems)
	w.BuiltInIncludes = f.builtIns
	w.Parameters = f.parameters
	return w, problems
}
