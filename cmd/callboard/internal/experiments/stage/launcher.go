package stage

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/internal/tempdir"
	"callboard/player/playercfg"
)

// seededOutput is what Stage's plug-in prints after it has taken its seed.
const seededOutput = "Loading world"

// Config describes one run.
type Config struct {
	Layout   *Layout
	Open     playercfg.Open // reads the files of the Layout, with this run's poses
	Name     string         // of the run; the files of writelog drivers start with it
	World    string         // the world's name
	Timeout  time.Duration  // wall time for starting, and for each step
	Settings func(robot string) config.Robot
}

// Launcher starts the Player processes of a sweep. Start is safe for concurrent use.
type Launcher struct {
	command []string // without the configuration
	display display
	seeds   seedGate
	ports   *portPool
	version versionWatch
}

// NewLauncher finds Player and a display. It starts nothing.
func NewLauncher() (*Launcher, error) {
	program, err := exec.LookPath("player")
	if err != nil {
		return nil, fmt.Errorf("%w; install Player and Stage and add the folder of player to PATH, or leave out --stage to use the built-in simulator", err)
	}
	l := &Launcher{command: []string{program}, display: findDisplay(), seeds: newSeedGate(), ports: newPortPool()}
	// Player would hold back what it prints to a pipe, and lose it in a crash.
	if unbuffer, err := exec.LookPath("stdbuf"); err == nil {
		l.command = []string{unbuffer, "-oL", program}
	}
	return l, nil
}

// HasDisplay reports whether Stage will have a window, without which it ignores real time.
func (l *Launcher) HasDisplay() bool { return l.display.exists }

// Open starts the virtual display that all runs share. The caller must call Close, also after an error.
func (l *Launcher) Open(ctx context.Context) error { return l.display.start(ctx) }

// Close ends the virtual display.
func (l *Launcher) Close() { l.display.stop() }

// Start starts Player, and returns once its robots have readings and true poses. The caller must
// close the World. If Player is at fault, the error is a *Failure.
func (l *Launcher) Start(ctx context.Context, c Config) (*World, error) {
	w := newWorld(ctx, c)
	if err := l.start(w); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

func (l *Launcher) start(w *World) error {
	source, err := w.config.Layout.source(w.config.Open, &l.display)
	if err != nil {
		return err
	}
	var folder string
	if folder, w.removeFolder, err = tempdir.Make("", "stage"); err != nil {
		return err
	}
	if w.seeded, err = l.seeds.enter(w.ctx); err != nil {
		return err
	}
	ports, err := l.ports.take(len(source.Ports()))
	if err != nil {
		return err
	}
	cfg, err := source.Write(folder, w.config.Name, ports)
	if err == nil {
		cfg, err = filepath.Abs(cfg)
	}
	if err != nil {
		return fmt.Errorf("copying %s: %w", w.config.Layout.file.Name, err)
	}
	w.originals = originalNames(source, w.config.Layout.file.Name, cfg, ports)
	w.process = startProcess(append(slices.Clone(l.command), cfg), source.Folder(), l.display.environment(), func(output string) {
		if strings.Contains(output, seededOutput) {
			w.seeded()
		}
		w.watchLoading(output)
		l.version.watch(output)
	})
	w.reading.Go(w.watchProcess)
	if err := w.connect(func(port int) int { return ports[slices.Index(source.Ports(), port)] }); err != nil {
		return err
	}
	if err := w.awaitReadings(); err != nil {
		return w.explain(err)
	}
	if dependsOnVersion(w.config.Layout.world) {
		l.version.hasLoaded.Store(true)
	}
	return nil
}
