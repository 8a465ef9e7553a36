// Package support groups small tools that know nothing of robots. They import no other group.
package support
