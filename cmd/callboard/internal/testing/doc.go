// Package testing groups the helpers of tests. They may import anything. Only tests may import them.
package testing
