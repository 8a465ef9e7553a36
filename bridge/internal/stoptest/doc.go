// Package stoptest tests with whole brokers that arms and planners stop, and that lock-outs last.
package stoptest
