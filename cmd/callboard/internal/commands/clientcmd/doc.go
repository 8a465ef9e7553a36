// Package clientcmd implements watch, send and publish.
package clientcmd
