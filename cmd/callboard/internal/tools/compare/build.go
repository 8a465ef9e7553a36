package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// build is one side of the comparison.
type build struct{ source, program string }

// extract writes the files of a commit into dir. It leaves the repository unchanged.
func extract(ctx context.Context, commit, dir string) error {
	data, err := output(exec.CommandContext(ctx, "git", "archive", "--format=zip", "-0", "--end-of-options", commit))
	if err != nil {
		return err
	}
	files, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	return os.CopyFS(dir, files)
}

func (b build) compile(ctx context.Context) error {
	_, err := b.goCommand(ctx, "build", "-o", b.program, "./cmd/callboard")
	return err
}

// copyProgram returns the path of a copy of the program.
func (b build) copyProgram() (string, error) {
	data, err := os.ReadFile(b.program)
	if err != nil {
		return "", err
	}
	path := b.program + "-copy"
	return path, os.WriteFile(path, data, 0o700)
}

// compileNATS builds nats-server beside the program, where bench tasks looks for it.
func (b build) compileNATS(ctx context.Context) error {
	_, err := b.goCommand(ctx, "build", "-o", filepath.Join(filepath.Dir(b.program), "nats-server"), "github.com/nats-io/nats-server/v2")
	return err
}

func (b build) goCommand(ctx context.Context, args ...string) ([]byte, error) {
	c := exec.CommandContext(ctx, cmp.Or(os.Getenv("GO"), "go"), args...)
	c.Dir = b.source
	return output(c)
}

// output returns what a command prints. An error includes its last messages.
func output(c *exec.Cmd) ([]byte, error) {
	out, err := c.Output()
	if exit, ok := err.(*exec.ExitError); ok {
		err = fmt.Errorf("%s: %w: %s", c, err, bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}

// figure is a line of callboard bench --json.
type figure struct {
	Case, Metric string
	Value        float64
}

type figures []figure

// bench runs callboard bench with some more environment variables.
func (b build) bench(ctx context.Context, env []string, args ...string) (all figures, err error) {
	c := exec.CommandContext(ctx, b.program, append(append([]string{"bench"}, args...), "--json")...)
	c.Env = append(os.Environ(), env...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // so that it stops its brokers
	out, err := output(c)
	for lines := json.NewDecoder(bytes.NewReader(out)); err == nil && lines.More(); {
		all = append(all, figure{})
		err = lines.Decode(&all[len(all)-1])
	}
	return all, err
}

// value returns the first figure whose case has a prefix, or NaN.
func (all figures) value(prefix, metric string) float64 {
	for _, f := range all {
		if f.Metric == metric && strings.HasPrefix(f.Case, prefix) {
			return f.Value
		}
	}
	return math.NaN()
}
