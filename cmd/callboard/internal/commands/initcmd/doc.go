// Package initcmd implements the subcommands that write the files of a new project: init and library.
package initcmd
