//go:build !quick

package bags_test

import _ "modernc.org/sqlite" // for the public SQLite bag
