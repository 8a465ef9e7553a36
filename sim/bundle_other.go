//go:build !amd64

package sim

var vectors = false

func castBundles(_ *field, _, _, _ []int32) []int32 { panic("no vectors") }
