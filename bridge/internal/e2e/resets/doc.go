// Package resets tests the command reset on whole brokers.
package resets
