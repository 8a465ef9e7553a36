// Package remembered groups the packages that keep what readings cannot restore after a restart. They import
// no other group but support.
package remembered
