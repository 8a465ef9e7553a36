// Package statuscmd implements the subcommands for operators: status, top and standby.
package statuscmd
