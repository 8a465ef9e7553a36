// Package internal embeds the packages below it that the Go client imports.
package internal

import "embed"

// LibrarySource has this folder's part of "callboard library go". The patterns leave out tests.
//
//go:embed cborhead/*[^t].go deadline/*[^t].go decimal/*[^t].go problem/*[^t].go problem/nearest.go
var LibrarySource embed.FS
