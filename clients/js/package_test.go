//go:build unix

package js_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"callboard/clients/js"
	"callboard/internal/testing/systemtest"

	"github.com/google/go-cmp/cmp"
)

func runIn(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestInstalledPackage installs the library in projects outside the checkout.
func TestInstalledPackage(t *testing.T) {
	tsc := typescript(t)
	t.Setenv("npm_config_cache", t.TempDir())
	t.Setenv("npm_config_offline", "true")
	t.Setenv("npm_config_update_notifier", "false")

	t.Run("tarball", func(t *testing.T) {
		dir := t.TempDir()
		tarball := runIn(t, ".", "npm", "pack", "--silent", "--pack-destination", dir)
		checkInstall(t, tsc, filepath.Join(dir, tarball), ".")
	})
	t.Run("exported", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.CopyFS(dir, js.Package); err != nil {
			t.Fatal(err)
		}
		checkInstall(t, tsc, dir, ".")
	})
	t.Run("git", func(t *testing.T) {
		repo := t.TempDir() // a copy, so that uncommitted changes are tested
		runIn(t, "../..", "cp", "-R", "package.json", "README.md", "LICENSE", ".gitignore", "go.mod", "clients", repo)
		runIn(t, repo, "git", "init", "-q", "-b", "main")
		runIn(t, repo, "git", "add", ".")
		runIn(t, repo, "git", "-c", "user.name=Test", "-c", "user.email=test@example.invalid", "commit", "-qm", "Test")
		checkInstall(t, tsc, "git+file://"+repo, "clients/js")
	})
}

// checkInstall installs and uses a package. library is the folder in it that has the modules.
func checkInstall(t *testing.T, tsc, source, library string) {
	project := t.TempDir()
	runIn(t, project, "npm", "install", "--prefix", project, "--no-audit", "--no-fund", source)
	installed := filepath.Join(project, "node_modules", "callboard")
	allowed := regexp.MustCompile(`^(clients/js/)?(LICENSE|package\.json|(examples/)?[\w-]+\.(js|d\.ts|md))$`)
	err := fs.WalkDir(os.DirFS(installed), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && !allowed.MatchString(path) {
			t.Errorf("the package contains %s", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if readText(t, installed, "LICENSE") != readText(t, "../../LICENSE") {
		t.Error("the package's licence differs from the project's")
	}
	runIn(t, project, "node", "--input-type=module", "-e",
		`import { Client } from "callboard"; import { CallboardError } from "callboard/errors.js";`)

	// The conformance tests run the manual's program against a broker.
	program := regexp.MustCompile("(?s)```js\n(.*?)```").FindStringSubmatch(readText(t, installed, library, "README.md"))
	if program == nil || !strings.Contains(readText(t, "../../docs/4-programs/javascript.md"), program[0]) {
		t.Fatal("the README lacks the manual's program")
	}
	if err := os.WriteFile(filepath.Join(project, "wall.mts"), []byte(program[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	types := filepath.Join(systemtest.NodePackages(t), "node_modules", "@types")
	if err := os.Symlink(types, filepath.Join(project, "node_modules", "@types")); err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile("`tsc (.*?)`").FindStringSubmatch(readText(t, installed, library, "README.md"))
	if command == nil {
		t.Fatal("the README lacks a tsc command")
	}
	args := []string{tsc, "--skipDefaultLibCheck"}
	runIn(t, project, "node", append(args, strings.Fields(command[1])...)...)
}

// The root package.json exists for installs from Git, and differs only in its paths.
func TestManifestsAgree(t *testing.T) {
	withoutPaths := func(file string) (manifest map[string]any) {
		if err := json.Unmarshal([]byte(readText(t, file)), &manifest); err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"main", "types", "exports", "files"} {
			delete(manifest, key)
		}
		return manifest
	}
	if diff := cmp.Diff(withoutPaths("package.json"), withoutPaths("../../package.json")); diff != "" {
		t.Error(diff)
	}
}
