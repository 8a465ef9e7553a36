// Package cmdutil holds what all subcommands share: their environment, flag values, errors and output.
package cmdutil
