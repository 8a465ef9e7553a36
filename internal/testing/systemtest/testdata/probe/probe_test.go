package probe

import (
	"os/exec"
	"testing"

	"callboard/internal/testing/systemtest"
)

func TestOrdinary(t *testing.T) {}

func TestSystem(t *testing.T) { systemtest.Require(t) }

func TestInterpreters(t *testing.T) {
	python := exec.Command(systemtest.Python(t), "-c", "import websockets")
	node := systemtest.Node(t, "-e", "0")
	for _, cmd := range []*exec.Cmd{python, node} {
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", cmd, err, output)
		}
	}
}

func TestOfflineInstallation(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("npm_config_cache", t.TempDir())
	t.Setenv("npm_config_offline", "true")
	systemtest.NodePackages(t)
}
