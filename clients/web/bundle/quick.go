//go:build quick

package bundle

import "io/fs"

// Of returns the files as they are, because the quick build leaves out esbuild.
func Of(files fs.FS) fs.FS { return files }
