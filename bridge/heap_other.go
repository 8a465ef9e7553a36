//go:build !linux

package bridge

func useHugePages(int) {}
