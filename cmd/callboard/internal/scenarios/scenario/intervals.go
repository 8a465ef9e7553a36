package scenario

import (
	"cmp"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/sim/worldfile"
)

// modelTypes has the types of model that are not named as their interface is.
var modelTypes = map[player.Interface]string{player.InterfacePosition2D: "position", player.InterfaceActarray: "actuator"}

// modelsByName indexes a world, which may be nil.
func modelsByName(w *worldfile.World) map[string]*worldfile.Model {
	if w == nil {
		return nil
	}
	all := map[string]*worldfile.Model{}
	for _, m := range w.All() {
		all[m.Name] = m
		all[m.Auto] = cmp.Or(all[m.Auto], m)
	}
	return all
}

// ownIntervals returns the update_interval of the model that Stage gives to each device.
func ownIntervals(devices []config.StageDevice, models map[string]*worldfile.Model) map[player.Addr]time.Duration {
	intervals := map[player.Addr]time.Duration{}
	isUsed := map[*worldfile.Model]bool{}
	for _, d := range devices {
		modelType := cmp.Or(modelTypes[d.Addr.Interf], d.Addr.Interf.String())
		if m := firstUnused(models[d.Model], modelType, isUsed); m != nil {
			isUsed[m] = true
			intervals[d.Addr] = m.Interval
		}
	}
	return intervals
}

// firstUnused searches a model, which may be nil, and its parts depth first.
func firstUnused(m *worldfile.Model, modelType string, isUsed map[*worldfile.Model]bool) *worldfile.Model {
	if m == nil || string(m.Type) == modelType && !isUsed[m] {
		return m
	}
	for _, part := range m.Children {
		if found := firstUnused(part, modelType, isUsed); found != nil {
			return found
		}
	}
	return nil
}
