//go:build !quick

package run_test

import _ "modernc.org/sqlite" // for the public SQLite bag
