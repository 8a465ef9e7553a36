package lan

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed norm/peer.cc
var normPeer string

// BuildNORM compiles NORM's peer into a directory, and returns its path.
func BuildNORM(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "norm-peer")
	c := exec.CommandContext(ctx, "c++", "-O2", "-o", path, "-x", "c++", "-", "-lnorm")
	c.Stdin = strings.NewReader(normPeer)
	if out, err := c.CombinedOutput(); err != nil {
		first, _, _ := strings.Cut(string(out), "\n")
		return "", fmt.Errorf("NORM requires g++ and libnorm-dev: %w %s", err, first)
	}
	return path, nil
}
