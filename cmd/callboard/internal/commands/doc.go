// Package commands groups the families of subcommands, whose names end in cmd, and the packages that they
// share. They may import the other groups, but no family imports another.
package commands
