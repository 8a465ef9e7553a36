//go:build !amd64

package protocol

// plainBlocks returns how many bytes text begins with that are no quote, backslash or
// control character, in whole blocks of 32.
func plainBlocks(text []byte) int {
	rest := text
	for len(rest) >= 32 && special(rest)|special(rest[8:])|special(rest[16:])|special(rest[24:]) == 0 {
		rest = rest[32:]
	}
	return len(text) - len(rest)
}
