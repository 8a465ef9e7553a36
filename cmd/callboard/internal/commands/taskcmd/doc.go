// Package taskcmd implements the subcommands for tasks: request and work.
package taskcmd
