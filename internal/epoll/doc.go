// Package epoll tells one goroutine which of many sockets can be read, so that they need
// no goroutines of their own to wait. Only Linux has it.
package epoll
