// Package e2e groups the tests of the whole command. make test runs mainjob and manual, and make test-system
// the others. They may import anything, and share helpers through testing/commandtest.
package e2e
