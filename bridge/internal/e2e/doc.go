// Package e2e groups the tests of whole brokers. make test runs only mainjob, with -short. They may import
// anything, and share helpers through internal/testing/brokertest.
package e2e
