package bridge_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// ruleProtocols maps a folder to the protocol whose rules it cites, as listed in
// CONTRIBUTING.md.
var ruleProtocols = map[string]string{
	"bridge/overlay": "overlay", "bridge/adhoc": "overlay", "bridge/mutanttest": "overlay", "clients/go": "overlay",
	"bridge/standby": "standby", "bridge/pair": "standby", "bridge/shadow": "standby",
	"bridge/node": "standby", "bridge/robots": "standby", "bridge": "standby",
	"bridge/multicast": "multicast",
	"bridge/stream":    "NATS", "bridge/fleet": "NATS",
}

func TestRuleNumbersResolve(t *testing.T) {
	citation := regexp.MustCompile(`\b[A-HJLNPR-UW-Y][1-9][01]?\b`)
	statement := regexp.MustCompile(`(?m)^- \*\*([A-Z]\d+)\*\* `)
	type rule struct{ protocol, number string }
	cited, stated := map[rule]string{}, map[rule]int{}
	project := os.DirFS("..")
	visit := func(name string, _ fs.DirEntry, err error) error {
		if ext := path.Ext(name); err != nil || ext != ".go" && ext != ".md" {
			return err
		}
		text, err := fs.ReadFile(project, name)
		if err != nil {
			return err
		}
		folders := strings.Split(path.Dir(name), "/")
		if strings.HasPrefix(name, "bridge/internal/e2e/") { // these test the package bridge
			folders = folders[:1]
		}
		protocol := ruleProtocols[path.Join(folders[:min(2, len(folders))]...)]
		for _, number := range citation.FindAll(text, -1) {
			cited[rule{protocol, string(number)}] = name
		}
		if path.Base(name) == "DESIGN.md" {
			for _, match := range statement.FindAllSubmatch(text, -1) {
				stated[rule{protocol, string(match[1])}]++
			}
		}
		return nil
	}
	for _, root := range []string{"bridge", "clients/go"} {
		if err := fs.WalkDir(project, root, visit); err != nil {
			t.Fatal(err)
		}
	}
	if len(cited) == 0 {
		t.Fatal("found no rule numbers")
	}
	for r, name := range cited {
		if stated[r] != 1 {
			t.Errorf("%s cites %s, which the DESIGN.md files of protocol %q state %d times, want once",
				name, r.number, r.protocol, stated[r])
		}
	}
}
