package instances

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
)

// standIn is player and callboard. It reports its arguments on file descriptor 3, and keeps that open while it lives.
const standIn = `#!/bin/sh
echo "${0##*/} $*" >&3
eval "$BEHAVIOUR"
printf 'Listening on ports\nhttp://stand-in\n'
exec sleep 100
`

func TestStartLeavesNoProcess(t *testing.T) {
	systemtest.Program(t, "setpriv")
	// A shell cannot trap a signal that it inherits as ignored, as under nohup.
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGINT, syscall.SIGHUP)
	defer signal.Stop(caught)
	for name, c := range map[string]struct {
		signal            syscall.Signal // sent once all run
		args              []string
		behaviour         string
		status, processes int
		says              string
	}{
		"Ctrl-C":         {signal: syscall.SIGINT, processes: 4, says: "with player"},
		"hangup":         {signal: syscall.SIGHUP, args: []string{"sim"}, processes: 4, says: "with callboard sim"},
		"killed":         {signal: syscall.SIGKILL, status: -1, processes: 4},
		"descendants":    {signal: syscall.SIGTERM, behaviour: "sleep 100 &", processes: 4},
		"Stage hangs":    {signal: syscall.SIGTERM, behaviour: `[ "$1" = serve ] || trap '' TERM`, processes: 4},
		"instance fails": {behaviour: `case $1 in *i2.cfg) echo port taken; exit 3; esac`, status: 1, says: "port taken"},
		"broker fails":   {behaviour: `[ "$3" = b2.toml ] && exit 3`, status: 1, says: "b2 exited with status 3"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := writeStart(t)
			alive, inherited, err := os.Pipe()
			must(t, err)
			defer alive.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			start := exec.CommandContext(ctx, filepath.Join(folder, "start"), c.args...)
			start.Env = append(os.Environ(), "PATH="+folder+":"+os.Getenv("PATH"), "BEHAVIOUR="+c.behaviour)
			start.ExtraFiles = []*os.File{inherited}
			stderr, err := start.StderrPipe()
			must(t, err)
			must(t, start.Start())
			inherited.Close()
			said := ""
			for lines := bufio.NewScanner(stderr); lines.Scan(); {
				said += lines.Text() + "\n"
				if strings.Contains(lines.Text(), "Ctrl-C stops") {
					must(t, start.Process.Signal(c.signal))
				}
			}
			err = start.Wait()
			if start.ProcessState.ExitCode() != c.status || !strings.Contains(said, c.says) {
				t.Errorf("got %v, want status %d and %q:\n%s", err, c.status, c.says, said)
			}
			must(t, alive.SetReadDeadline(time.Now().Add(20*time.Second)))
			launched, err := io.ReadAll(alive)
			if err != nil {
				t.Errorf("a process is left: %v", err)
			}
			if c.processes > 0 && strings.Count(string(launched), "\n") != c.processes {
				t.Errorf("want %d processes:\n%s", c.processes, launched)
			}
			if name == "instance fails" && strings.Contains(string(launched), "serve") {
				t.Error("a broker started, although another server may have the port")
			}
		})
	}
}

// The first stand-in is slow to take its seed, so a fixed pause between the launches would not do.
func TestStartSeedsEachStage(t *testing.T) {
	systemtest.Program(t, "setpriv")
	folder := writeStart(t)
	const behaviour = `case $1 in
		serve) exit 3 ;;
		*i1.cfg) until [ -e "$SEEDS.next" ] || [ $((n += 1)) -gt 15 ]; do sleep 0.1; done ;;
		*) : >"$SEEDS.next" ;;
		esac
		date +%s >>"$SEEDS"; printf ' [Loading a.world]'`
	seeds := filepath.Join(folder, "seeds")
	start := exec.CommandContext(t.Context(), filepath.Join(folder, "start"))
	start.Env = append(os.Environ(), "PATH="+folder+":"+os.Getenv("PATH"), "BEHAVIOUR="+behaviour, "SEEDS="+seeds)
	said, _ := start.CombinedOutput() // the broker's stand-in ends it
	taken, err := os.ReadFile(seeds)
	must(t, err)
	if seconds := strings.Fields(string(taken)); len(seconds) != 2 || seconds[0] == seconds[1] {
		t.Errorf("the seeds are %v, want two different ones:\n%s", seconds, said)
	}
}

// writeStart returns a folder with the script and the stand-ins.
func writeStart(t *testing.T) string {
	t.Helper()
	c := configFor(t, simulation, 2)
	layout, err := New(c)
	must(t, err)
	must(t, os.Mkdir(c.Folder, 0o755))
	script := layout.Script("callboard", func(text string) string { return "'" + text + "'" })
	must(t, os.WriteFile(filepath.Join(c.Folder, script.Name), script.Content, script.Mode))
	for _, program := range []string{"player", "callboard"} {
		must(t, os.WriteFile(filepath.Join(c.Folder, program), []byte(standIn), 0o755))
	}
	return c.Folder
}
