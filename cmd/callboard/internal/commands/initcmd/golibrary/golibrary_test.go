package golibrary

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/internal/newfiles"
	"callboard/internal/testing/systemtest"

	"github.com/google/go-cmp/cmp"
)

const checkout = "../../../../../.."

// publicPackages are those that the manual shows to Go users.
var publicPackages = []string{"callboard/bridge/beacon", "callboard/clients/go", "callboard/player/iface", "callboard/subscribe/protocol"}

func runGo(t *testing.T, dir string, args ...string) string {
	t.Helper()
	systemtest.DisableCache()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOWORK=off", "GOPROXY=off", "GOSUMDB=off")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// listDependencies returns the sorted words that a template of go list prints for the public packages and their imports.
func listDependencies(t *testing.T, dir, template string) []string {
	t.Helper()
	words := strings.Fields(runGo(t, dir, append([]string{"list", "-deps", "-f", template}, publicPackages...)...))
	slices.Sort(words)
	return slices.Compact(words)
}

func export(t *testing.T) string {
	t.Helper()
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := newfiles.Create(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestFilesAreThoseOfThePublicPackages(t *testing.T) {
	want := []string{"LICENSE", "go.mod", "go.sum"}
	const sources = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{range .IgnoredGoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{end}}`
	for _, name := range listDependencies(t, checkout, sources) {
		if !strings.HasSuffix(name, "_test.go") && filepath.Base(name) != "library_source.go" {
			want = append(want, strings.TrimPrefix(name, "callboard/"))
		}
	}
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range files {
		got = append(got, f.Name)
	}
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("change the patterns of LibrarySource (-needed +embedded):\n%s", diff)
	}
}

func TestRequirementsAreThoseOfTheCheckout(t *testing.T) {
	dir := export(t)
	const versions = `{{with .Module}}{{.Path}}@{{.Version}},go{{.GoVersion}}{{end}}`
	if diff := cmp.Diff(listDependencies(t, checkout, versions), listDependencies(t, dir, versions)); diff != "" {
		t.Errorf("update go.mod.txt and go.sum.txt (-checkout +library):\n%s", diff)
	}
	runGo(t, dir, "mod", "tidy", "-diff")
}
