//go:build !quick

package main

import _ "modernc.org/sqlite" // the database driver for ROS 2 bags

// quick says that this build leaves something out; see quick.go.
const quick = false
