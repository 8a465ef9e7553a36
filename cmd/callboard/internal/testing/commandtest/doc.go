// Package commandtest runs callboard commands and scripts for the packages of cmd/callboard/internal/e2e.
package commandtest
