package problem

import "strings"

// ShellWord quotes a name, if necessary, for a shell command that a message suggests.
func ShellWord(text string) string {
	const anywhere = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./"
	const afterStart = ":,=+@-"
	if strings.IndexAny(text, anywhere) == 0 && strings.Trim(text, anywhere+afterStart) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
