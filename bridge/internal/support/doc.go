// Package support groups small tools that know nothing of robots. They import no other package of the broker.
package support
