//go:build unix

package commandtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"callboard/bridge/extensions/standby/side"
	"callboard/clients/web"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/program"
	"callboard/internal/testing/rig"
)

// RunningCommand is a callboard command: a real process, or a simulated one.
type RunningCommand interface {
	Signal(os.Signal) error
	Wait() error
}

type RealCommand struct{ *exec.Cmd }

func (c RealCommand) Signal(s os.Signal) error { return c.Process.Signal(s) }

type exitStatusError int

func (e exitStatusError) Error() string { return fmt.Sprint("exit status ", int(e)) }

func (e exitStatusError) ExitCode() int { return int(e) }

// AwaitExit returns a command's exit status, or -1 if it was killed.
func AwaitExit(c RunningCommand) int {
	err := c.Wait()
	if err == nil {
		return 0
	}
	var exited interface{ ExitCode() int }
	if errors.As(err, &exited) {
		return exited.ExitCode()
	}
	return -1
}

func pidOf(c RunningCommand) int { return c.(RealCommand).Process.Pid }

// Start runs a command until the test ends. In simulated time, it cannot be demo, run
// or view, which open real sockets.
func (r *ReloadRig) Start(args ...string) (RunningCommand, *LineLog) {
	return r.startWithData("", args...)
}

// startWithData is start for a command whose data directory matters after a kill.
func (r *ReloadRig) startWithData(data string, args ...string) (RunningCommand, *LineLog) {
	log := r.NewLog(strings.Join(args, " "))
	return r.Spawn(data, "", log, args), log
}

// Finish runs a command to its end, and returns its output whether or not it failed.
func (r *ReloadRig) Finish(args ...string) []byte {
	output := &LineLog{t: r.T}
	_ = r.Spawn("", "", output, args).Wait()
	return output.Text
}

// Succeed runs a command that must exit with status 0, and returns its output.
func (r *ReloadRig) Succeed(args ...string) string {
	r.Helper()
	command, output := r.Start(args...)
	r.Must(command.Wait())
	return string(output.Text)
}

func (r *ReloadRig) Spawn(data, input string, output io.Writer, args []string) RunningCommand {
	network := rig.Of(r)
	if !network.IsSimulated() {
		return r.spawnReal(input, output, args)
	}
	args = r.resolveFiles(args)
	return network.Spawn(data, func(ctx context.Context, host *rig.Process) error {
		env := &cmdutil.Env{
			Page: web.FS(),

			Name:   "callboard",
			Stdin:  strings.NewReader(input),
			Stdout: output,
			Stderr: output,
			Getenv: func(string) string { return "" },
			Host:   host,
		}
		if status := program.Run(ctx, env, args); status != cmdutil.ExitOK {
			return exitStatusError(status)
		}
		return nil
	})
}

// resolveFiles completes the names of existing files, because a simulated process has no working directory.
func (r *ReloadRig) resolveFiles(args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		path := filepath.Join(r.Dir, arg)
		if _, err := os.Stat(path); err == nil && filepath.Ext(arg) != "" {
			args[i] = path
		}
	}
	return args
}

func (r *ReloadRig) spawnReal(input string, output io.Writer, args []string) RunningCommand {
	command := exec.Command("callboard", args...)
	command.Dir = r.Dir
	command.Stdin = strings.NewReader(input)
	command.Stdout = output
	command.Stderr = output
	command.Env = append(os.Environ(), "TMPDIR="+r.TempDir()) // a killed viewer leaves its data behind
	r.Must(command.Start())
	r.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	})
	return RealCommand{command}
}

func (b *Reloadable) Signal(s syscall.Signal) {
	b.Helper()
	b.Must(b.Process.Signal(s))
}

// Pause returns once all threads of the process have stopped. In simulated time, it stalls the network.
func (b *Reloadable) Pause() (resume func()) {
	b.Helper()
	if simulated, ok := b.Process.(*rig.Process); ok {
		simulated.Cable.Stall()
		return simulated.Cable.Resume
	}
	b.Signal(syscall.SIGSTOP)
	_, err := syscall.Wait4(pidOf(b.Process), nil, syscall.WUNTRACED, nil)
	b.Must(err)
	return func() { b.Signal(syscall.SIGCONT) }
}

func (b *Reloadable) Standing() (now side.Standing) {
	answer, err := rig.Of(b.T).HTTP().Get(b.URL + "/api/standby")
	b.Must(err)
	defer answer.Body.Close()
	b.Must(json.NewDecoder(answer.Body).Decode(&now))
	return now
}

// Request returns the status and body, without following redirects.
func (b *Reloadable) Request(method, path, token, origin string) (int, string, http.Header) {
	b.Helper()
	request, err := http.NewRequest(method, b.URL+path, strings.NewReader("{}"))
	b.Must(err)
	if token != "" {
		request.SetBasicAuth("", token)
	}
	if origin != "" {
		request.Header.Set("Origin", origin)
	}
	response, err := (&http.Transport{DialContext: rig.Of(b.T).DialContext, DisableKeepAlives: true}).RoundTrip(request)
	b.Must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	b.Must(err)
	return response.StatusCode, string(body), response.Header
}

// ServeFleet spreads the robots of one simulator over three brokers in a row, and waits until each has sent a reading.
func (r *ReloadRig) ServeFleet(robots int) (simulator RunningCommand, brokers []*Reloadable) {
	simulator, log := r.Start("sim", "--robots", fmt.Sprint(robots), "--listen", "127.0.0.1:0")
	links := []string{r.Address(), r.Address(), r.Address()}
	for i := range links {
		text := fmt.Sprintf("links = %q\n[registry]\nbroker = \"b0\"\n", links[i])
		for _, neighbour := range []int{i - 1, i + 1} {
			if neighbour >= 0 && neighbour < len(links) {
				text += NeighbourTable(fmt.Sprint("b", neighbour), links[neighbour])
			}
		}
		for robot := i; robot < robots; robot += len(links) {
			address := log.Await(robot+1, `player://(\S+) `)
			text += fmt.Sprintf("[[player]]\nrobot = \"r%d\"\naddress = %q\ndevices = [\"position2d\"]\n", robot, address)
		}
		brokers = append(brokers, r.Serve(fmt.Sprint("b", i), r.Address(), text))
	}
	Until(r.T, "all robots are up", func() bool { return strings.Count(brokers[0].Get("/api/robots"), `"state":"up"`) == robots })
	brokers[0].Shows("/api/robots", `"readings":0\b`, false)
	return simulator, brokers
}
