// Package cmdline reorders a command line for urfave/cli, and explains unknown commands and flags.
package cmdline
