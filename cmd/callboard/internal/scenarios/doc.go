// Package scenarios groups the packages that resolve and check worlds, Player configurations and settings.
package scenarios
