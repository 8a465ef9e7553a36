// Package docs embeds the manual for the web UI. It is here because go:embed cannot reach a parent folder.
package docs

import "embed"

// Files holds the pages, pictures and example files. The patterns name extensions, so that
// a stray file in a checkout, such as a token, is never served.
//
//go:embed *.md */*.md */*/*.md images/*.png examples/*.conf examples/*.yml
var Files embed.FS
