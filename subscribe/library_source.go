package subscribe

import "embed"

// LibrarySource has this folder's part of "callboard library go". The patterns leave out tests.
//
//go:embed protocol/*[^t].go protocol/*[^s]t.go
var LibrarySource embed.FS
