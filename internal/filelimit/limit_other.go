//go:build !unix

package filelimit

func processLimit() string { return "unknown" }
