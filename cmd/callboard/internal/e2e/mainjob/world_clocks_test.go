package mainjob

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/program"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/player"
	"callboard/player/iface"
)

// clockedWorld is a world with one robot of the same name, whose x is the time since start.
type clockedWorld struct {
	name         string
	start, speed float64
}

// recordClockedWorlds writes a recording of 4 s of real time, and returns its path.
func recordClockedWorlds(t *testing.T, worlds ...clockedWorld) string {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	writer, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true})
	check(err)
	for step := range 65 {
		logged := time.Unix(1e9, 0).Add(time.Duration(step) * time.Second / 16)
		for i, world := range worlds {
			addr := player.Addr{Robot: uint32(6665 + i), Interf: player.InterfacePosition2D}
			base := &player.Device{Addr: addr, Robot: world.name, World: world.name}
			if step == 0 {
				check(writer.Write(&recording.Record{Kind: recording.Up, Robot: world.name, World: world.name, Logged: logged, Devices: []*player.Device{base}}))
			}
			elapsed := float64(step) / 16 * world.speed
			check(writer.Write(&recording.Record{
				Kind: recording.Data, Robot: world.name, World: world.name, Logged: logged, Device: base,
				Header:  player.Header{Addr: addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: world.start + elapsed},
				Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: elapsed}},
			}))
		}
	}
	check(writer.Close())
	path := filepath.Join(t.TempDir(), "worlds.mcap")
	check(os.WriteFile(path, out.Bytes(), 0o600))
	return path
}

func TestQueryRangeOfWorldClocks(t *testing.T) {
	apart := recordClockedWorlds(t, clockedWorld{"b", 2, 1}, clockedWorld{"a", 12, 1})
	speeds := recordClockedWorlds(t, clockedWorld{"b", 50, 1}, clockedWorld{"a", 2, 4})
	for _, c := range []struct{ file, flags, want string }{
		{apart, `--to +3 --never world=="a"&&position.x>1`, `^fail`},
		{apart, `--to +3 --never position.x>3 --min-coverage 1`, `^pass`},
		{apart, `--from +2 --never position.x<2 --min-coverage 1`, `^pass`},
		{apart, `--to +3 --eventually world=="b"&&position.x>1`, `15\.0`},
		{apart, `--eventually position.x>=1 --json`, `"time":1\}`},
		{apart, `--from +1 --eventually position.x>=3 --json`, `"time":2\}`},
		{speeds, `--eventually position.x>=2 --measure position.x --csv`, `,2\n`},
		{apart, `--to @5 --never position.x>9`, `coverage (49|50)`},
		{apart, `--to @13 --never position.x>9`, `coverage 6\d`},
		{apart, `--from +5 position.x>0`, `past the end.* 4\.000 s`},
		{speeds, `--to +3 --never position.x>3 --min-coverage 1`, `^pass`},
		{speeds, `--from +2 --never position.x<2 --min-coverage 1`, `^pass`},
		{speeds, `--from +10 --never position.x<10`, `coverage (49|50)`},
	} {
		_, stdout, stderr := commandtest.RunProgram(t.Context(), append([]string{"query", c.file}, strings.Fields(c.flags)...)...)
		if !regexp.MustCompile(c.want).MatchString(stdout + stderr) {
			t.Errorf("%s: got %q, want %s", c.flags, stdout+stderr, c.want)
		}
	}
}

func TestReplayLengthOfWorldClocks(t *testing.T) {
	path := recordClockedWorlds(t, clockedWorld{"a", 50, 1}, clockedWorld{"b", 2, 1})
	env := &cmdutil.Env{Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }}
	r, sources, err := recordingcmd.OpenReplay(t.Context(), env, []string{path}, recordingcmd.NewPlayback(), false, nil)
	defer recordingcmd.CloseRuns(sources)
	if err != nil {
		t.Fatal(err)
	}
	for _, timestamp := range []float64{3, 51} {
		err := r.Cue(timestamp)
		if got := r.Progress(); err != nil || got.At != time.Second || got.Length != 4*time.Second {
			t.Errorf("cue at %g: got %+v and %v, want 1 s of 4 s", timestamp, got, err)
		}
	}
}

// finishWatcher calls itself with each line that reports the end of a replay.
type finishWatcher func(error)

func (w finishWatcher) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte("finished")) {
		w(errors.New(strings.TrimSpace(string(line))))
	}
	return len(line), nil
}

// The replay does not wait for the 50 minutes between the clocks, and reports its end without a terminal.
func TestReplayOfWorldClocksFinishes(t *testing.T) {
	path := recordClockedWorlds(t, clockedWorld{"b", 2, 1}, clockedWorld{"a", 3002, 1})
	limited, stop := context.WithTimeout(t.Context(), commandtest.Patience)
	defer stop()
	ctx, cancel := context.WithCancelCause(limited)
	defer cancel(nil)
	env := &cmdutil.Env{Name: "callboard", Stdout: io.Discard, Stderr: finishWatcher(cancel), Getenv: func(string) string { return "" }}
	program.Run(ctx, env, []string{"view", path, "--once", "--speed", "20", "--listen", "127.0.0.1:0"})
	if got := fmt.Sprint(context.Cause(ctx)); got != "finished: 130 messages" {
		t.Errorf("got %s, want all 130 messages", got)
	}
}
