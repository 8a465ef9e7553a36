// Package tools groups the programs and checks that the Makefile runs.
package tools
