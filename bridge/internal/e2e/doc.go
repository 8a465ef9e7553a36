// Package e2e groups the tests of whole brokers. make test runs mainjob, and make test-system the others.
// They may import anything, and share helpers through testing/brokertest.
package e2e
