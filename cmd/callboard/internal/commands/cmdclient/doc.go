// Package cmdclient holds the flags and messages of subcommands that act as a broker's client.
package cmdclient
