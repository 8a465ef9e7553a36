package instances

import (
	_ "embed"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/internal/sorting"
)

//go:embed start.sh
var startScript string

// Script returns the script that runs the instances and brokers. callboard is the name or
// absolute path of this program, and shellWord quotes a string for the shell.
func (l *Layout) Script(callboard string, shellWord func(string) string) netplan.File {
	var instances, brokers, origins []string
	byOrigin := map[string][]string{}
	windows := 0
	for _, instance := range l.Instances {
		instances = append(instances, instance.Name)
		byOrigin[instance.origin.fromCopy] = append(byOrigin[instance.origin.fromCopy], instance.Name)
		if instance.Source.HasWindow() {
			windows++
		}
	}
	for _, folder := range sorting.Keys(byOrigin) {
		origins = append(origins, strings.Join(byOrigin[folder], " | ")+") origin="+shellWord(folder)+" ;;")
	}
	for _, broker := range l.config.Network.Brokers {
		brokers = append(brokers, broker.ID)
	}
	text := strings.NewReplacer(
		"@INSTANCES@", shellWord(strings.Join(instances, " ")),
		"@BROKERS@", shellWord(strings.Join(brokers, " ")),
		"@CALLBOARD@", shellWord(callboard),
		"@ORIGINS@", strings.Join(origins, "\n\t"),
		"@ANY_WINDOW@", strconv.FormatBool(windows > 0),
		"@ALL_WINDOWS@", strconv.FormatBool(windows == len(instances)),
	).Replace(startScript)
	return netplan.File{Name: "start", Content: []byte(text), Mode: 0o755}
}
