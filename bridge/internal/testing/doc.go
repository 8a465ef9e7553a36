// Package testing groups the helpers of tests. They may import all of bridge and the Go client. Only tests
// may import them.
package testing
