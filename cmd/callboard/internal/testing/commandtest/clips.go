//go:build unix

package commandtest

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/player/iface"
)

func RecordingRule(name, when, record string) string {
	return fmt.Sprintf("[[rule]]\nname = %q\nwhen = %q\nrecord = { %s }\n", name, when, record)
}

// CommandOutput runs a command that must succeed, and returns its stdout.
func (r *ReloadRig) CommandOutput(args ...string) string {
	r.Helper()
	code, stdout, stderr := RunProgram(r.Context(), args...)
	if code != 0 {
		r.Fatalf("%q exited with %d: %s%s", args, code, stdout, stderr)
	}
	return stdout
}

func (r *ReloadRig) Contains(text string, parts ...string) {
	r.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			r.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// ReadClip returns a clip's description, and a sorted line for each reading.
func (r *ReloadRig) ReadClip(path string) (c *recording.Clip, readings []string) {
	r.Helper()
	f, err := recording.Open(path)
	r.Must(err)
	defer f.Close()
	c, err = f.Clip()
	r.Must(err)
	in, err := f.Reader(recording.Options{Bodies: true})
	r.Must(err)
	defer in.Close()
	for rec, err := in.Next(); err != io.EOF; rec, err = in.Next() {
		if r.Must(err); rec.Kind == recording.Data {
			readings = append(readings, fmt.Sprintf("%s %s %012.6f %x", rec.Robot, rec.Device.Addr, rec.Header.Timestamp, rec.Payload.(*iface.Raw).Body))
		}
	}
	slices.Sort(readings)
	return c, readings
}

// Clip waits for the broker's n-th clip, and returns its path.
func (b *Reloadable) Clip(n int) string {
	b.Helper()
	return filepath.Join(b.Dir, "clips", b.Await(n, `clip written.* file=\S*clips/(\S+\.mcap)`))
}
