//go:build !linux

package heaptune

func useHugePages(string, int) {}
