// Package natscmd implements the subcommands that need NATS: pool and relay. The quick build omits it.
package natscmd
