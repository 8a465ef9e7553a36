// Package sending groups the packages that keep a slow connection from delaying urgent matches. They import
// no other group.
package sending
