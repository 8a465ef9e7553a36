package player

import "embed"

// LibrarySource has this folder's part of "callboard library go". The patterns leave out tests.
//
//go:embed *[^t].go *[^s]t.go xdr/*[^t].go iface/*[^t].go iface/*[^s]t.go
var LibrarySource embed.FS
