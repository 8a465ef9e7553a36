package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/beacon"
	"callboard/player"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// referenceEntry is one key of reference.toml.
type referenceEntry struct {
	header string // such as "[[rule]]"
	key    string // such as "limit.forward"
	value  string
	mark   string // "default", "required" or ""
}

func (e referenceEntry) table() string { return strings.Trim(e.header, "[]") }
func (e referenceEntry) path() string  { return e.table() + "." + e.key }
func (e referenceEntry) line() string  { return e.key + " = " + e.value + "\n" }

func referenceEntries(t *testing.T) (entries []referenceEntry) {
	t.Helper()
	headerLine := regexp.MustCompile(`^#?(\[.+\])$`)
	keyLine := regexp.MustCompile(`^#?(\w\S*) = ([^#]+?)(?:  # (default|required))?$`)
	header := ""
	for line := range strings.SplitSeq(Reference(), "\n") {
		if m := headerLine.FindStringSubmatch(line); m != nil {
			header = m[1]
		} else if m := keyLine.FindStringSubmatch(line); m != nil {
			entries = append(entries, referenceEntry{header: header, key: m[1], value: m[2], mark: m[3]})
		} else if line != "" && !regexp.MustCompile(`^(#$|# |### )`).MatchString(line) {
			t.Errorf("neither a comment, a header nor a key: %s", line)
		}
	}
	return entries
}

// acceptedKeys lists the keys that the reader accepts in the table at %s in document, with NAME
// for those that the user chooses. An unknown key reveals the known ones, and a date reveals a type.
func acceptedKeys(prefix, document string) (keys []string) {
	probe := func(key, pattern string) string {
		_, problems := decode("probe.toml", fmt.Sprintf(document, key+" = 2000-01-01"), (*reader).document)
		for _, p := range problems {
			if m := regexp.MustCompile(pattern).FindStringSubmatch(p.Message); m != nil && strings.HasSuffix(p.Key, key) {
				return m[1]
			}
		}
		return ""
	}
	known := cmp.Or(probe("zzzzzzzz", `unknown key; expected one of (.*)`), "NAME")
	for _, key := range regexp.MustCompile(`, | or `).Split(known, -1) {
		switch probe(key, `expected (a table|an array of tables)`) {
		case "a table":
			keys = append(keys, acceptedKeys(prefix+key+".", fmt.Sprintf(document, key+" = {%s}"))...)
		case "an array of tables":
			keys = append(keys, acceptedKeys(prefix+key+".", fmt.Sprintf(document, key+" = [{%s}]"))...)
		default:
			keys = append(keys, prefix+key)
		}
	}
	return keys
}

func TestReferenceHasEveryKey(t *testing.T) {
	chosenNames := strings.NewReplacer("robot.r0", "robot.NAME", `"ranger:0"`, "NAME", "topic.lift", "topic.NAME", "zones.dock", "zones.NAME", "player.robots", "player.robots.NAME")
	var described []string
	for _, e := range referenceEntries(t) {
		described = append(described, chosenNames.Replace(e.path()))
	}
	accepted := slices.DeleteFunc(acceptedKeys("", "%s"), func(key string) bool {
		return key == "player.pose_topic" // read only to warn that it has no effect
	})
	slices.Sort(described)
	slices.Sort(accepted)
	if diff := gocmp.Diff(accepted, described); diff != "" {
		t.Errorf("(-only in the code +only in reference.toml):\n%s", diff)
	}
}

func TestReferenceChangesNothing(t *testing.T) {
	got, problems := Parse("reference.toml", Reference(), nil)
	if problems != nil {
		t.Fatal(problems)
	}
	want, _ := Parse("empty.toml", "", nil)
	if diff := gocmp.Diff(want, got, cmpopts.IgnoreUnexported(Config{})); diff != "" {
		t.Errorf("(-defaults +reference.toml):\n%s", diff)
	}
}

const (
	exampleBroker    = "[broker]\nid = 'b1'\n"
	exampleTLS       = "\n[tls]\ncert = 'b1.crt'\nkey = 'b1.key'\nclient_ca = 'brokers.crt'\n"
	exampleNeighbour = exampleBroker + "[[neighbour]]\nid = 'b2'\naddress = '127.0.0.1:8812'\n"
)

// companions has the lines that a key needs after it, by key or else by table.
var companions = map[string]string{
	"broker.url":          "insecure = true",
	"player.prefix":       "cfg = 'cave.cfg'",
	"ros.input":           "output = 'safe'",
	"ros.output_type":     "output = 'safe'",
	"rule":                "latch = true",
	"rule.latch":          "expect = 'never'",
	"neighbour":           exampleBroker,
	"registry":            exampleNeighbour,
	"adhoc":               "[broker]\nlinks = '127.0.0.1:8801'\n[registry]\nmode = 'every'",
	"standby":             exampleTLS,
	"standby.address":     "interface = 'eth0'" + exampleTLS,
	"standby.interface":   "address = '10.0.0.100/24'" + exampleTLS,
	"standby.witness":     exampleNeighbour + exampleTLS,
	"store.user":          "password_file = 'nats.password'",
	"store.password_file": "user = 'b1'",
	"store.tls.cert_file": "tls.key_file = 'b1.key'",
	"store.tls.key_file":  "tls.cert_file = 'b1.crt'",
	"pool.user":           "password_file = 'nats.password'",
	"pool.password_file":  "user = 'b1'",
	"pool.tls.cert_file":  "tls.key_file = 'b1.key'",
	"pool.tls.key_file":   "tls.cert_file = 'b1.crt'",
}

// fillLateDefaults fills in the defaults that apply where a value is used, not where it is read.
func fillLateDefaults(c *Config) {
	stage := c.Proximity.Stage()
	c.Proximity.Tick = stage.Tick.Seconds()
	c.Proximity.Lateness = stage.Lateness.Seconds()
	c.Beacon.Group = cmp.Or(c.Beacon.Group, beacon.DefaultGroup.String())
	for i, p := range c.Players {
		c.Players[i].OpenTimeout = cmp.Or(p.OpenTimeout, 60) // as in player/client
	}
}

// sameEffect compares configurations by what they do.
var sameEffect = gocmp.Options{
	cmpopts.IgnoreUnexported(Config{}),
	gocmp.Transformer("judged", func(r Rule) []any { return []any{r.Judged(), r.Record} }),
	gocmp.Transformer("annotated", func(d Device) player.Annotation { return d.annotate(player.Annotation{}) }),
}

// Each key is valid when it is enabled. A stated default has no effect, an example has one,
// and a required key cannot be left out.
func TestReferenceValues(t *testing.T) {
	dir := folder(t)
	for name, original := range map[string]string{
		"ca.crt": "b1.crt", "cave.cfg": "swarm.cfg", "b1.creds": "lab.token", "nats.password": "lab.token", "nats.token": "lab.token",
	} {
		if err := os.Link(filepath.Join(dir, original), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	entries := referenceEntries(t)
	for _, e := range entries {
		t.Run(e.path(), func(t *testing.T) {
			before := e.header + "\n"
			for _, other := range entries {
				if other.header == e.header && other.mark == "required" && other != e {
					before += other.line()
				}
			}
			after := cmp.Or(companions[e.path()], companions[e.table()])
			file := filepath.Join(dir, "example.toml")
			enabled, problems := Parse(file, before+e.line()+after, nil)
			if problems = append(problems, enabled.CheckConditions()...); len(problems) > 0 {
				t.Fatalf("%v in:\n%s", problems, before+e.line()+after)
			}
			if dot := strings.LastIndexByte(e.key, '.'); dot >= 0 && e.mark == "default" {
				before += e.key[:dot] + " = {}\n"
			}
			omitted, problems := Parse(file, before+after, nil)
			fillLateDefaults(enabled)
			fillLateDefaults(omitted)
			switch diff := gocmp.Diff(omitted, enabled, sameEffect); {
			case e.mark == "required" && problems.Err() == nil:
				t.Error("is marked as required, but can be left out")
			case e.mark == "default" && diff != "":
				t.Errorf("is not the default (-real +stated):\n%s", diff)
			case e.mark == "" && diff == "":
				t.Error("is the default, but is not marked as such")
			}
		})
	}
}
