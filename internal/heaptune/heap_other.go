//go:build !linux

package heaptune

func useHugePages(int) {}
