package check

import (
	"callboard/internal/charset"
	"callboard/internal/phrase"
	"callboard/internal/safefile"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// rosMap checks a file if it is a ROS map, and reports whether it is one.
func (k *Checker) rosMap(name string) bool {
	text, err := safefile.Read(name, worldfile.MaxROSMap)
	if err != nil {
		return false
	}
	_, invalid := charset.Decode(name, text)
	undecodableYAML := invalid != nil && worldfile.IsYAMLName(name) // Load reports the cause
	if !worldfile.IsROSMap(text) && !undecodableYAML {
		return false
	}
	file, problems := worldfile.Load(k.Open, name)
	k.report(problems...)
	if file == nil {
		return true
	}
	if w, err := sim.New(sim.Config{World: file}); err != nil {
		k.wrong(name, err.Error())
	} else if outlines := len(w.Still()); outlines > 0 {
		low, high := w.Bounds()
		k.note(name, "a ROS map with %s, x %.2f to %.2f m, y %.2f to %.2f m", phrase.Plural(outlines, "outline"), low.X, high.X, low.Y, high.Y)
	}
	return true
}
