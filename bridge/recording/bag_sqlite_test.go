//go:build !quick

package recording_test

import _ "modernc.org/sqlite" // for the public SQLite bag
