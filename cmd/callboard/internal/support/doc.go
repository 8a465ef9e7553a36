// Package support groups small tools for text, files and processes. They import no other group.
package support
