package callboard_test

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

// firstRobot is a program that uses each public package, and prints the robot of its first notification.
const firstRobot = `package main

import (
	"context"
	"fmt"
	"log"

	"callboard/bridge/beacon"
	callboard "callboard/clients/go"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

var _ = callboard.Config{Heard: beacon.Hear(beacon.ListenConfig{})}
var _ = iface.SubtypeAnnotation

func main() {
	c, err := callboard.Dial(context.Background(), callboard.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	s := callboard.Subscription{ID: "scan", Condition: "laser.min >= 0", Trigger: protocol.TriggerEvery}
	if _, err := c.Subscribe(context.Background(), s); err != nil {
		log.Fatal(err)
	}
	for e := range c.Events() {
		if n, ok := e.(*callboard.Notification); ok {
			fmt.Println(n.Robot)
			return
		}
	}
}
`

// TestUsedByAnotherModule follows the manual. The manual's program downloads only the modules
// that the client imports.
func TestUsedByAnotherModule(t *testing.T) {
	systemtest.Require(t)
	checkout, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	binary := systemtest.Callboard(t)
	t.Run("exported", func(t *testing.T) { useFromAnotherModule(t, binary, "./callboard-go") })
	t.Run("checkout", func(t *testing.T) { useFromAnotherModule(t, binary, checkout) })
}

func useFromAnotherModule(t *testing.T, binary, library string) {
	run := func(dir string, env []string, program string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), env...)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s %s: %v", program, strings.Join(args, " "), err)
		}
		return strings.TrimSpace(string(out))
	}
	manual, err := os.ReadFile("../../docs/4-programs/go.md")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cache := t.TempDir()
	env := []string{
		"GOMODCACHE=" + cache, "GOPROXY=file://" + filepath.ToSlash(run(".", nil, "go", "env", "GOMODCACHE")) + "/cache/download",
		"GOSUMDB=off", "GOFLAGS=-modcacherw -trimpath", "GOWORK=off",
	}
	programs := map[string]string{"go": "go", "callboard": binary}
	for line := range strings.Lines(firstBlock(t, manual, "sh")) {
		words := strings.Fields(line)
		for i := range words {
			words[i] = strings.Replace(words[i], "./callboard-go", library, 1)
		}
		run(dir, env, programs[words[0]], words[1:]...)
	}
	writeMain(t, dir, firstBlock(t, manual, "go"))
	run(dir, env, "go", "vet", ".")

	want := strings.Fields(run(".", nil, "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}{{end}}{{end}}", "."))
	slices.Sort(want)
	want = slices.Compact(want)
	if got := downloadedModules(t, cache); !slices.Equal(got, want) {
		t.Errorf("downloaded %q, expected %q", got, want)
	}

	writeMain(t, dir, firstRobot)
	run(dir, env, "go", "mod", "tidy")
	program := filepath.Join(dir, "watcher.exe")
	run(dir, env, "go", "build", "-o", program, ".")
	if got := run(dir, []string{"CALLBOARD_URL=" + startBroker(t)}, program); got != "r0" {
		t.Errorf("the program printed %q, expected r0", got)
	}
	built, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"beacon", "callboard", "player", "problem", "protocol"} {
		if bytes.Contains(built, []byte("\npackage "+name+"\n")) {
			t.Errorf("the program contains the source of package %s", name)
		}
	}
}

func firstBlock(t *testing.T, page []byte, language string) string {
	t.Helper()
	block := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("the manual has no block of %s", language)
	}
	return string(block[1])
}

func writeMain(t *testing.T, dir, source string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
}

// downloadedModules returns the modules whose source is in a module cache, sorted, as PATH@VERSION.
func downloadedModules(t *testing.T, cache string) []string {
	t.Helper()
	var modules []string
	downloads := filepath.Join(cache, "cache", "download")
	err := filepath.WalkDir(downloads, func(name string, _ fs.DirEntry, err error) error {
		if module, found := strings.CutSuffix(name, ".zip"); found {
			module, _ = filepath.Rel(downloads, module)
			modules = append(modules, strings.Replace(filepath.ToSlash(module), "/@v/", "@", 1))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(modules)
	return modules
}
