//go:build !quick

package cmdutil

// Quick says that this build leaves something out; see quick.go.
const Quick = false
