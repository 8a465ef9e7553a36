package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Python returns the path of a python3 that has only the packages of
// .ci/packages/requirements.txt. A failed installation fails the test.
//
// Like Node, its first call removes the user's settings for both languages from the
// environment of the test process, so call it before os.Environ.
func Python(t testing.TB) string {
	t.Helper()
	return filepath.Join(install(t, "python3", "python"), "bin", "python3")
}

// Node returns a command that runs node without the user's options and global packages.
func Node(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	node := Program(t, "node")
	isolateEnvironment(t)
	return exec.Command(node, append([]string{"--no-global-search-paths"}, args...)...)
}

// NodePackages returns a folder whose node_modules has the packages of
// .ci/packages/package-lock.json. A failed installation fails the test.
func NodePackages(t testing.TB) string {
	t.Helper()
	return install(t, "npm", "node")
}

// installations holds a sync.OnceValues of runInstaller for each set of packages.
var installations sync.Map

// install returns the folder of a set of packages, whose installation needs a program.
func install(t testing.TB, program, set string) string {
	t.Helper()
	Program(t, program)
	isolateEnvironment(t)
	once, _ := installations.LoadOrStore(set, sync.OnceValues(func() (string, error) { return runInstaller(set) }))
	folder, err := once.(func() (string, error))()
	if err != nil {
		t.Fatal(err)
	}
	return folder
}

func runInstaller(set string) (folder string, err error) {
	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("finding the checkout: %w", err)
	}
	var stderr strings.Builder
	installer := exec.Command(filepath.Join(filepath.Dir(string(goMod)), ".ci", "install"), set)
	installer.Stderr = &stderr
	output, err := installer.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", installer, err, &stderr)
	}
	return strings.TrimSpace(string(output)), nil
}

// isolateEnvironment changes the whole process, so that it also reaches the interpreters
// that shells and brokers start.
func isolateEnvironment(t testing.TB) {
	t.Helper()
	if err := replaceUserSettings(); err != nil {
		t.Fatal(err)
	}
}

var replaceUserSettings = sync.OnceValue(func() error {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		isForPython := strings.HasPrefix(name, "PYTHON") || name == "MYPYPATH"
		isForNode := name == "NODE_PATH" || name == "NODE_OPTIONS"
		if !isForPython && !isForNode {
			continue
		}
		if err := os.Unsetenv(name); err != nil {
			return err
		}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	// Bytecode stays out of the checkout, and is not compiled again for each process.
	return os.Setenv("PYTHONPYCACHEPREFIX", filepath.Join(cache, "callboard-tests", "bytecode"))
})
