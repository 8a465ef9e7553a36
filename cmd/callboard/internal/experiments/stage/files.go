package stage

import (
	"slices"

	"callboard/cmd/callboard/internal/scaffold/instances"
	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// Stage uses the first window of a world, and the last value of a property.
const (
	// smallWindow saves the CPU time of drawing in software. Player handles messages only when a timer of
	// the window fires, so the interval, in ms, is short. It adds no line, so errors keep their numbers.
	smallWindow = "window ( size [ 100 100 ] interval 10 ) "
	// realTime also removes quit_time, at which Stage would pause before the end of the run.
	realTime = "\nspeedup 1 quit_time 0\n"
)

// source returns the files of a layout as a run needs them: at real speed, and with a window if there is a display.
func (l *Layout) source(open playercfg.Open, d *display) (*instances.Source, error) {
	// A camera renders into the window.
	hasCamera := slices.ContainsFunc(l.world.All(), func(m *worldfile.Model) bool { return m.Type == "camera" })
	option, replacement := l.windowOption(d.exists)
	ending := realTime
	if dependsOnVersion(l.world) {
		ending += versionProbe
	}
	return instances.Read(func(name string) ([]byte, error) {
		text, err := open(name)
		switch {
		case err != nil:
			return nil, err
		case name == option.File:
			return replaceToken(name, string(text), option, replacement), nil
		case name != l.world.File:
			return text, nil
		case d.isVirtual() && !hasCamera:
			return slices.Concat([]byte(smallWindow), text, []byte(ending)), nil
		}
		return slices.Concat(text, []byte(ending)), nil
	}, l.file.Name)
}

// windowOption returns the token of the configuration to replace, and the text that sets usegui.
func (l *Layout) windowOption(hasWindow bool) (token problem.Place, replacement string) {
	value := "0"
	if hasWindow {
		value = "1"
	}
	for _, driver := range l.file.Drivers {
		switch {
		case driver.Name != stageDriver || driver.Len("worldfile") == 0:
		case driver.Len("usegui") > 0:
			return driver.Field("usegui").Values[0].Pos, value
		default:
			return driver.Field("worldfile").Pos, "usegui " + value + " worldfile"
		}
	}
	return token, ""
}

func replaceToken(name, text string, at problem.Place, replacement string) []byte {
	for tokens := lexer.Player(name, text); tokens.Rest() != ""; {
		start := tokens.Offset()
		if tokens.Next().Pos == at {
			return []byte(text[:start] + replacement + tokens.Rest())
		}
	}
	return []byte(text)
}
