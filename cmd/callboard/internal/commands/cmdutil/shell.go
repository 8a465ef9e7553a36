package cmdutil

import (
	"strings"
	"time"

	"callboard/internal/problem"
)

// ShellPath quotes a path so that it is not read as a flag.
func ShellPath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return problem.ShellWord(path)
}

// ShellFlag returns a flag with a leading space, or nothing for an empty value.
func ShellFlag(name, value string) string {
	switch {
	case value == "":
		return ""
	case value[0] == '-':
		return " --" + name + "=" + problem.ShellWord(value)
	}
	return " --" + name + " " + problem.ShellWord(value)
}

// WorkDelay is how long a child process of work or watch --exec has to end once it was told to.
const WorkDelay = 2 * time.Second
