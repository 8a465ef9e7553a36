// Package mainjob tests the commands that serve, watch, record, replay and search.
package mainjob
