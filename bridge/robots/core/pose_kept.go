package core

import (
	"callboard/bridge/robots/judge"
	"callboard/subscribe/condition"
)

// KeepLimits is judge.KeepLimit for all rules, by name. The caller must hold Config.Exclusion.
func KeepLimits(r *Robot, lacks map[string]condition.Lack) {
	for i := range r.rules.rules {
		judge.KeepLimit(r.monitor, i, lacks[r.rules.rules[i].Name])
	}
}
