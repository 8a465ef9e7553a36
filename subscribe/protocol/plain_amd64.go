package protocol

// plainBlocks returns how many bytes text begins with that are no quote, backslash or
// control character, in whole blocks of 32.
//
//go:noescape
func plainBlocks(text []byte) int
