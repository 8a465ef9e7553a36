// Package python holds the source of the Python client library. See DESIGN.md.
package python

import "embed"

// Package has the files that pip needs to install the library.
//
//go:embed pyproject.toml README.md LICENSE callboard/*.py callboard/py.typed
var Package embed.FS
