package callboard_test

import (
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

// manualRepository is the address of Callboard's repository in the manual's example.
const manualRepository = "git.example.org/robots/callboard.git"

// localRepository commits the checkout to a new repository. It returns an environment
// in which git finds that repository at manualRepository, and cannot use a network.
func localRepository(t *testing.T, checkout string) []string {
	t.Helper()
	git := systemtest.Program(t, "git")
	host := t.TempDir()
	hostName, path, _ := strings.Cut(manualRepository, "/")
	repository := filepath.Join(host, path)
	env := []string{
		"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_COUNT=4",
		"GIT_CONFIG_KEY_0=url.file://" + filepath.ToSlash(host) + "/.insteadOf", "GIT_CONFIG_VALUE_0=https://" + hostName + "/",
		"GIT_CONFIG_KEY_1=core.compression", "GIT_CONFIG_VALUE_1=0",
		"GIT_CONFIG_KEY_2=protocol.allow", "GIT_CONFIG_VALUE_2=never",
		"GIT_CONFIG_KEY_3=protocol.file.allow", "GIT_CONFIG_VALUE_3=always",
	}
	for _, args := range [][]string{
		{"init", "--bare", "--initial-branch=main", repository},
		{"--git-dir", repository, "--work-tree", ".", "add", "."},
		{"--git-dir", repository, "--work-tree", ".", "-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "maintenance.auto=false", "commit", "-qm", "Test"},
	} {
		cmd := exec.CommandContext(t.Context(), git, args...)
		cmd.Dir = checkout
		cmd.Env = append(os.Environ(), env...)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %q: %v\n%s", args, err, out)
		}
	}
	return env
}

// TestUsedByAnotherModule does what the manual shows: another module uses the client
// by replace. Of other modules it downloads what the client imports, and no other.
func TestUsedByAnotherModule(t *testing.T) {
	systemtest.Require(t)
	t.Run("repository", func(t *testing.T) { useFromAnotherModule(t, false) })
	t.Run("checkout", func(t *testing.T) { useFromAnotherModule(t, true) })
}

func useFromAnotherModule(t *testing.T, hasCheckout bool) {
	goes := func(dir string, env []string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), env...), t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go %s: %v", strings.Join(args, " "), err)
		}
		return strings.TrimSpace(string(out))
	}
	here, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Fields(goes(here, nil, "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}}{{end}}{{end}}", "./clients/go"))
	slices.Sort(want)
	want = slices.Compact(want)

	text, err := os.ReadFile("../../docs/4-programs/go.md")
	if err != nil {
		t.Fatal(err)
	}
	var steps [][]string // as the manual has them
	for _, m := range regexp.MustCompile(`(?m)^go (mod .*|get .*)$`).FindAllStringSubmatch(string(text), -1) {
		step := m[1]
		if hasCheckout {
			step = strings.ReplaceAll(step, manualRepository+"@main", here)
		}
		steps = append(steps, strings.Fields(step))
	}
	if len(steps) == 0 {
		t.Fatal("the manual does not say how another module uses the client")
	}

	dir, cache := t.TempDir(), t.TempDir()
	env := []string{
		"GOMODCACHE=" + cache, "GOPROXY=file://" + filepath.ToSlash(goes(here, nil, "env", "GOMODCACHE")) + "/cache/download",
		"GOSUMDB=off", "GOFLAGS=-modcacherw -trimpath", "GOWORK=off",
	}
	if !hasCheckout {
		env = append(env, localRepository(t, here)...)
		env = append(env, "GONOPROXY=", string(regexp.MustCompile(`GOPRIVATE=\S+`).Find(text)))
	}
	program := regexp.MustCompile("(?s)```go\n(.*?)```").FindSubmatch(text)
	if program == nil {
		t.Fatal("the manual shows no program")
	}
	if err := os.WriteFile(filepath.Join(dir, "main.go"), program[1], 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range append(steps, []string{"vet", "."}) {
		goes(dir, env, step...)
	}
	if !hasCheckout {
		version := goes(dir, env, "list", "-m", "-f", "{{.Replace.Version}}", "callboard")
		want = append(want, manualRepository+"@"+version)
		slices.Sort(want)
	}
	var got []string
	downloads := filepath.Join(cache, "cache", "download")
	err = filepath.WalkDir(downloads, func(name string, _ fs.DirEntry, err error) error {
		if module, found := strings.CutSuffix(name, ".zip"); found {
			module, _ = filepath.Rel(downloads, module)
			got = append(got, strings.Replace(filepath.ToSlash(module), "/@v/", "@", 1))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(got)
	t.Logf("downloaded: %q", got)
	if !slices.Equal(got, want) {
		t.Errorf("downloaded %q, expected %q", got, want)
	}
}
