// Package cpp is the C++ client library, as files. See DESIGN.md.
package cpp

import "embed"

// Package has the files that CMake needs to build and install the library.
//
//go:embed CMakeLists.txt callboard-config.cmake README.md LICENSE include src examples
var Package embed.FS
