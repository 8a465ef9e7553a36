package stage

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"time"

	"callboard/internal/tempdir"
)

// displayWait is how long Xvfb may take to start.
const displayWait = 30 * time.Second

// displayNumber matches the line with which Xvfb reports that it is ready.
var displayNumber = regexp.MustCompile(`(?m)^(\d+)\n`)

// display is where Stage opens its windows. Only a Stage with a window follows real time.
type display struct {
	program string   // the path of Xvfb; empty if it is not used
	process *process // nil until it has started
	name    string   // for DISPLAY; empty if the system needs none
	exists  bool

	authority    string       // the path of Xvfb's Xauthority file
	removeFolder func() error // of that file; nil if there is none
}

// findDisplay prefers a virtual display to the user's own.
func findDisplay() display {
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" { // Stage does not use X11 there
		return display{exists: true}
	}
	if program, err := exec.LookPath("Xvfb"); err == nil {
		return display{program: program, exists: true}
	}
	name := os.Getenv("DISPLAY")
	return display{name: name, exists: name != ""}
}

func (d *display) isVirtual() bool { return d.program != "" }

// start starts the virtual display, if there is one.
func (d *display) start(ctx context.Context) error {
	if !d.isVirtual() {
		return nil
	}
	if err := d.createAuthority(); err != nil {
		return fmt.Errorf("creating the authority file of the virtual display: %w", err)
	}
	number := make(chan string, 1)
	// Without -noreset, it refuses connections for a moment after its last window has closed.
	line := []string{d.program, "-displayfd", "1", "-screen", "0", "1024x768x24", "-nolisten", "tcp", "-noreset", "-auth", d.authority}
	d.process = startProcess(line, "", nil, func(output string) {
		if match := displayNumber.FindStringSubmatch(output); match != nil {
			select {
			case number <- match[1]:
			default:
			}
		}
	})
	select {
	case n := <-number:
		d.name = ":" + n
		return nil
	case <-d.process.exited:
		return fmt.Errorf("the virtual display %s ended with %s:\n%s", d.program, d.process.ending(), d.process.lastLines())
	case <-time.After(displayWait):
		return fmt.Errorf("the virtual display %s did not start within %v:\n%s", d.program, displayWait, d.process.lastLines())
	case <-ctx.Done():
		return ctx.Err()
	}
}

// createAuthority makes the file without which Xvfb would accept every local user.
func (d *display) createAuthority() error {
	folder, remove, err := tempdir.Make("", "display")
	if err != nil {
		return err
	}
	d.removeFolder = remove
	if d.authority, err = filepath.Abs(filepath.Join(folder, "Xauthority")); err != nil {
		return err
	}
	return writeAuthority(d.authority)
}

// environment returns the environment of a program that opens a window on the display.
func (d *display) environment() []string {
	env := os.Environ()
	if d.name != "" {
		env = append(env, "DISPLAY="+d.name)
	}
	if d.authority != "" {
		env = append(env, "XAUTHORITY="+d.authority)
	}
	return env
}

func (d *display) stop() {
	if d.process != nil {
		d.process.stop()
	}
	if d.removeFolder != nil {
		_ = d.removeFolder() // a later run removes what is left
		d.removeFolder = nil
	}
}
