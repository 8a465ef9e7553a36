package query

import (
	"callboard/bridge/robots/core"
	"callboard/subscribe/condition"
)

// KeepLimits makes the named rules blind and limiting from their next test, because a pose may be
// wrong. It replaces the previous call. The caller must hold CoreConfig.Exclusion.
func KeepLimits(c *core.Robot, lacks map[string]condition.Lack) { core.KeepLimits(c, lacks) }
