// Package e2e groups the tests of the whole command. make test runs only mainjob and manual, with -short.
// They may import anything, and share helpers through testing/commandtest.
package e2e
