// Package peerhost recognises a TCP peer whose host has died or lost its network.
package peerhost
