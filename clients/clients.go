// Package clients embeds the protocol's description, which is a page of the web UI's manual,
// and the source of the Go client.
package clients

import "embed"

// Files holds PROTOCOL.md.
//
//go:embed PROTOCOL.md
var Files embed.FS

// LibrarySource has this folder's part of "callboard library go". The patterns leave out tests.
//
//go:embed go/LICENSE go/*[^t].go go/*[^s]t.go go/request.go
var LibrarySource embed.FS
