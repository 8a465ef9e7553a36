// Package rules tests rules, lanes, holds and published readings on whole brokers, and judges by what the
// robots did.
package rules
