// Package recordingcmd implements the subcommands that write or read recordings: record, replay,
// view, query and why.
package recordingcmd
