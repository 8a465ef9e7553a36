// Package brokertest has the robots, clients and deployments that several packages of bridge/internal/e2e
// share.
package brokertest
