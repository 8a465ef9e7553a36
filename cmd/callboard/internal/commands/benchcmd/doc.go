// Package benchcmd implements bench. The quick build omits it.
package benchcmd
