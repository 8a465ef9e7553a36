// Package cmdports opens and prints the ports on which subcommands serve robots.
package cmdports
