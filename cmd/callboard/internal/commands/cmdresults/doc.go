// Package cmdresults holds the flags and rows that run and query share for rules and measures.
package cmdresults
