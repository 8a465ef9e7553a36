// Package helpcmd implements help, the man page and shell completion.
package helpcmd
