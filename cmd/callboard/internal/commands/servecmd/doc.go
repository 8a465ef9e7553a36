// Package servecmd implements serve, which runs a broker.
package servecmd
