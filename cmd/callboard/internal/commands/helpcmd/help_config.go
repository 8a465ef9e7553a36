package helpcmd

import (
	"strings"

	"callboard/bridge/config"
)

// configSection is one titled part of config.Reference.
type configSection struct{ Title, Text string }

// ConfigSections cuts config.Reference at its titles. The first section has none.
func ConfigSections() []configSection {
	parts := strings.Split(config.Reference(), "\n### ")
	sections := []configSection{{Text: parts[0]}}
	for _, part := range parts[1:] {
		title, text, _ := strings.Cut(part, "\n\n")
		sections = append(sections, configSection{title, text})
	}
	return sections
}

const rulesIntroduction = `A rule is a condition with a consequence: it slows, stops or holds a robot, records a clip, or
fails a test. Simulations, searches of recordings and brokers all read the same file of rules.

On each robot, a rule is clear (its condition is false), active (it is true) or blind (an input
is missing or late). By default, a limit also applies while its rule is blind.

Rules are tested in simulation only, and are no safety function. They do not bind programs that
connect directly to Player. Before you connect a real robot, read "What rules promise" in the
manual (docs/extensions/rules/README.md), and turn on the robot's own watchdog.

This rule stops forward motion when an obstacle is within 1 m, in a strip 0.6 m wide:

`

// ExampleRule is the first example of help rules.
const ExampleRule = `  [[rule]]
  name = "obstacle-ahead"
  when = "corridor(laser, 0.6) < 1"
  limit = { forward = 0 }
`

// RulesUsage stands between the example and the list of keys.
const RulesUsage = `
Save it as rules.toml, and pass --config rules.toml to serve, demo, run or query.

These are all the keys of a rule. Times are in seconds. A value that is not marked "default" is
an example. The key limit.forward = 0 means the same as limit = { forward = 0 }.

`

// rulesHelp is the text of callboard help rules.
func rulesHelp() string {
	var b strings.Builder
	b.WriteString(rulesIntroduction + ExampleRule + RulesUsage)
	for _, section := range ConfigSections() {
		if section.Title != "Rules" {
			continue
		}
		for line := range strings.Lines(section.Text) {
			if !strings.HasPrefix(line, "# ") {
				line = strings.TrimPrefix(line, "#")
			}
			b.WriteString("  " + line)
		}
	}
	return b.String()
}
