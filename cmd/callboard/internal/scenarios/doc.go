// Package scenarios groups the packages that resolve and check worlds, Player configurations and settings.
// They import no other group but support.
package scenarios
