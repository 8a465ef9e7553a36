package bridge

import "embed"

// LibrarySource has this folder's part of "callboard library go". The patterns leave out tests.
//
//go:embed beacon/*[^t].go
var LibrarySource embed.FS
