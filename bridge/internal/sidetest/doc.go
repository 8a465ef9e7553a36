// Package sidetest tests pairs of whole brokers whose takeover or switch goes wrong.
package sidetest
