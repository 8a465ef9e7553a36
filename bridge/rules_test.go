package bridge_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"testing"
)

// ruleProtocols maps a folder to the protocol whose rules it cites, as listed in
// CONTRIBUTING.md.
var ruleProtocols = map[string]string{
	"bridge/overlay": "overlay", "bridge/link/adhoc": "overlay", "clients/go": "overlay",
	"bridge/extensions/standby": "standby", "bridge": "standby",
	"bridge/link/multicast":            "multicast",
	"bridge/extensions/nats/natsstore": "NATS", "bridge/extensions/nats/pool": "NATS",
}

// protocolOf returns the protocol of the nearest listed folder above a file.
func protocolOf(name string) string {
	folder := path.Dir(name)
	for ruleProtocols[folder] == "" {
		folder = path.Dir(folder)
	}
	return ruleProtocols[folder]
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
		protocol := protocolOf(name)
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
