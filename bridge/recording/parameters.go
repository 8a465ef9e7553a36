package recording

import (
	"encoding/json"
	"fmt"
	"slices"
)

// parametersFile is the name of the file that holds a recording's Parameters.
const parametersFile = "callboard-parameters.json"

// Parameters are the values that generated worlds were made with: by world, and then by name.
type Parameters map[string]map[string]string

// Parameters returns those that a log has noted, or else those of the recorded world.
func (f *File) Parameters() (Parameters, error) {
	if f.format == Bag { // it has none, and finding its map is slow
		return nil, nil
	}
	if note := f.readWorldNote(); note != nil && note.Parameters != nil {
		return note.Parameters, nil
	}
	w, _ := f.World() // its callers report the error
	return w.Parameters()
}

// Parameters returns those that WithParameters has added, or else those of the floor plans. w may be nil.
func (w *World) Parameters() (Parameters, error) {
	all := Parameters{}
	if w == nil {
		return all, nil
	}
	if data, err := w.Open(parametersFile); err == nil {
		if err := json.Unmarshal(data, &all); err != nil {
			return nil, fmt.Errorf("%s: %w", parametersFile, err)
		}
		return all, nil
	}
	for _, data := range w.Plans() {
		var plan struct {
			Name       string
			Parameters map[string]string
		}
		if err := json.Unmarshal(data, &plan); err != nil {
			return nil, fmt.Errorf("a floor plan: %w", err)
		}
		if len(plan.Parameters) > 0 {
			all[plan.Name] = plan.Parameters
		}
	}
	return all, nil
}

// WithParameters returns the files of w, which may be nil, with these parameters. It returns w if there are none.
func (w *World) WithParameters(all Parameters) *World {
	if len(all) == 0 {
		return w
	}
	var files []WorldFile
	if w != nil {
		files = slices.DeleteFunc(slices.Clone(w.Files), func(f WorldFile) bool { return f.Name == parametersFile })
	}
	data, _ := json.Marshal(all) // strings always encode
	return &World{Files: append(files, WorldFile{Name: parametersFile, Data: data})}
}
