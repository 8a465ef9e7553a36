package instances

import (
	_ "embed"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/scaffold/netplan"
)

//go:embed start.sh
var startScript string

// Script returns the script that runs the instances and brokers. callboard is the name or
// absolute path of this program, and shellWord quotes a string for the shell.
func (l *Layout) Script(callboard string, shellWord func(string) string) netplan.File {
	var instances, brokers []string
	for _, instance := range l.Instances {
		instances = append(instances, instance.Name)
	}
	for _, broker := range l.config.Network.Brokers {
		brokers = append(brokers, broker.ID)
	}
	text := strings.NewReplacer(
		"@INSTANCES@", shellWord(strings.Join(instances, " ")),
		"@BROKERS@", shellWord(strings.Join(brokers, " ")),
		"@CALLBOARD@", shellWord(callboard),
		"@ORIGIN@", shellWord(l.origin.fromCopy),
		"@WINDOW@", strconv.FormatBool(l.config.Source.HasWindow()),
	).Replace(startScript)
	return netplan.File{Name: "start", Content: []byte(text), Mode: 0o755}
}
