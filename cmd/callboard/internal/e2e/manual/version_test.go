//go:build !quick

package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"callboard/cmd/callboard/internal/program"
)

// TestVersionCopies checks that the packages of the client libraries have the binary's version.
func TestVersionCopies(t *testing.T) {
	const command = "go test ./cmd/callboard/internal/e2e/manual -run TestVersionCopies -update"
	inJSON := regexp.MustCompile(`(?m)^(  "version": ")([^"]*)`)
	inTOML := regexp.MustCompile(`(?m)^(version = ")([^"]*)`)
	inCMake := regexp.MustCompile(`(?m)^(project\(callboard VERSION )(\S*)`)
	for name, field := range map[string]*regexp.Regexp{
		"package.json":                  inJSON,
		"clients/js/package.json":       inJSON,
		"clients/python/pyproject.toml": inTOML,
		"clients/cpp/CMakeLists.txt":    inCMake,
	} {
		path := filepath.Join("../../../../..", name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if *updateReference {
			text = field.ReplaceAll(text, []byte("${1}"+program.Version))
			if err := os.WriteFile(path, text, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		found := field.FindAllSubmatch(text, -1)
		if len(found) != 1 {
			t.Errorf("%s has %d version fields, expected 1", name, len(found))
			continue
		}
		if got := string(found[0][2]); got != program.Version {
			t.Errorf("%s has version %s, expected %s; run `%s`", name, got, program.Version, command)
		}
	}
}

func TestVersionHasAChangelogSection(t *testing.T) {
	changelog, err := os.ReadFile("../../../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := string(regexp.MustCompile(`(?m)^## \d.*`).Find(changelog))
	if want := "## " + program.Version; newest != want {
		t.Errorf("the newest release in CHANGELOG.md is %q, expected %q", newest, want)
	}
}
