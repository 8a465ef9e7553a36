//go:build linux

package stage

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

func TestVirtualDisplayHasAPrivateAuthorityFile(t *testing.T) {
	script := filepath.Join(t.TempDir(), "Xvfb")
	const text = "#!/bin/sh\nwhile [ \"$1\" != -auth ]; do shift || exit 1; done\n[ -s \"$2\" ] || exit 1\necho 77\nexec sleep 600\n"
	if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	d := display{program: script}
	defer d.stop()
	if err := d.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(d.authority); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the authority file: %v, %v; want mode 0600", info, err)
	}
	if !slices.Contains(d.environment(), "XAUTHORITY="+d.authority) {
		t.Error("Stage does not get the authority file")
	}
	d.stop()
	if _, err := os.Stat(filepath.Dir(d.authority)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the folder is left: %v", err)
	}
}

func TestXvfbRefusesProgramsWithoutTheCookie(t *testing.T) {
	d := findDisplay()
	client, err := exec.LookPath("xdpyinfo")
	if err != nil || !d.isVirtual() {
		t.Skip("needs Xvfb and xdpyinfo")
	}
	defer d.stop()
	if err := d.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	connect := func(env []string) error {
		command := exec.CommandContext(t.Context(), client)
		command.Env = env
		return command.Run()
	}
	if connect(append(d.environment(), "XAUTHORITY="+os.DevNull)) == nil {
		t.Error("a program without the cookie is accepted")
	}
	if err := connect(d.environment()); err != nil {
		t.Errorf("a program with the cookie is refused: %v", err)
	}
}
