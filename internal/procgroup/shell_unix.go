//go:build unix

package procgroup

import (
	"context"
	"os/exec"
)

// Shell returns a command that runs line in the system's shell.
func Shell(ctx context.Context, line string) *exec.Cmd {
	return exec.CommandContext(ctx, "/bin/sh", "-c", line)
}
