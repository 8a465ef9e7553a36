package stage

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/scaffold/instances"
	"callboard/internal/problem"
)

// exitNotice is how long a failed connection waits for the exit of the process that may explain it.
const exitNotice = time.Second

// Failure is the error of a Player process that did not start, could not load its world, exited or hung.
type Failure struct {
	Message string // with the remedy
	Output  string // the last lines that Player printed
}

func (f *Failure) Error() string { return f.Message }

var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*m")

// remedies are for what Player and Stage print before they exit.
var remedies = []struct{ output, remedy string }{
	{"no model available for this device", "remove from provides the devices that the model lacks, or that its ctrl plug-in claims"},
	{"Can't open your plugin", "add the folder of the ctrl plug-in to STAGEPATH"},
	{"error while loading shared libraries", "add the folder of that library to LD_LIBRARY_PATH"},
	{"failed to load plugin", "add the folder of the plug-in to PLAYERPATH, and that of its libraries to LD_LIBRARY_PATH"},
	{"open display", "install Xvfb, or set DISPLAY to a display that works"},
	{"failed to listen", "another program has taken a port; run it again"},
}

// originalNames replaces the names and ports of a run's copy in Player's output by those that the
// user wrote. Runs that fail alike then have the same output.
func originalNames(source *instances.Source, original, cfg string, ports []int) *strings.Replacer {
	worldFolder := strings.TrimSuffix(cfg, ".cfg") + "/"
	pairs := []string{cfg, original, worldFolder, "", filepath.Base(worldFolder) + "/", "", filepath.Dir(cfg), source.Folder()}
	for i, port := range ports {
		pairs = append(pairs, fmt.Sprint(" ", port), fmt.Sprint(" ", source.Ports()[i]))
	}
	return strings.NewReplacer(pairs...)
}

var (
	// loadFailed matches the line with which Stage's master gives up a world. Its plug-in then runs
	// the part that was understood, whereas Stage 4.3 exits.
	loadFailed = regexp.MustCompile(`err: +(?:\d+ error\(s\) in world file|Failed to load file) .*\n`)
	errorLine  = regexp.MustCompile(`\berr: +(.*)`)
)

// watchLoading ends the run if the end of Player's output reports that the world has not loaded.
func (w *World) watchLoading(output string) {
	output = w.originals.Replace(colourCode.ReplaceAllString(output, ""))
	at := loadFailed.FindStringIndex(output)
	if at == nil {
		return
	}
	first := errorLine.FindStringSubmatchIndex(output)
	w.inbox.fail(&Failure{
		Message: "Stage reports an error in the world: " + output[first[2]:first[3]],
		Output:  lastLines(output[first[0]:at[0]]),
	})
}

// watchProcess ends the run if Player exits.
func (w *World) watchProcess() {
	select {
	case <-w.process.exited:
		w.inbox.fail(errors.New("player has exited"))
	case <-w.ctx.Done():
	}
}

// explain adds what Player has printed to the error that ends a run.
func (w *World) explain(err error) error {
	if _, isExplained := errors.AsType[*Failure](err); isExplained {
		return err
	}
	select {
	case <-w.process.exited:
		err = fmt.Errorf("player ended with %s", w.process.ending())
	case <-time.After(exitNotice):
	case <-w.ctx.Done():
		return w.ctx.Err()
	}
	f := &Failure{Message: err.Error(), Output: w.originals.Replace(colourCode.ReplaceAllString(w.process.lastLines(), ""))}
	for _, known := range remedies {
		if strings.Contains(f.Output, known.output) {
			f.Message += "; " + known.remedy
			return f
		}
	}
	f.Message += fmt.Sprintf("; check that player %s runs by itself", problem.ShellWord(w.config.Layout.file.Name))
	return f
}
