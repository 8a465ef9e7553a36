package stagecfg

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

// knownClaims has the types of models that Stage's own plug-ins claim with GetUnusedModelOfType.
// Player exits if it is to serve a claimed model.
var knownClaims = map[string][]string{
	"fasr":             {"fiducial"},
	"fasr2":            {"fiducial"},
	"lasernoise":       nil,
	"pioneer_flocking": {"ranger", "fiducial"},
	"sink":             nil,
	"source":           nil,
	"wander":           nil,
	"wander_accel":     nil,
}

// baseName returns a plug-in's name without its folder and extension.
func baseName(plugin worldfile.Plugin) string {
	return strings.TrimSuffix(path.Base(plugin.Name), ".so")
}

// claim is a plug-in's claim to a type of model on a robot.
type claim struct {
	plugin    worldfile.Plugin
	modelType string
	isCertain bool // else the plug-in is unknown
}

// findClaim returns the claim to a model by a plug-in above it. An unknown plug-in may claim any.
func findClaim(m *worldfile.Model) (claim, bool) {
	for owner := m.Parent; owner != nil; owner = owner.Parent {
		for _, plugin := range owner.Plugins {
			types, isKnown := knownClaims[baseName(plugin)]
			if !isKnown || slices.Contains(types, m.Type) {
				return claim{plugin: plugin, modelType: m.Type, isCertain: isKnown}, true
			}
		}
	}
	return claim{}, false
}

// servedModels returns the devices of a robot that no plug-in claims, and a claim for each type that is left out.
// A type is left out as a whole: Stage would give the index of a claimed model to the next one, but sim would not.
func servedModels(robot *worldfile.Model) (served []*worldfile.Model, claims []claim) {
	devices := listDevices(robot)
	isClaimed := map[string]bool{}
	for _, m := range devices {
		if c, found := findClaim(m); found && m.Type != robot.Type && !isClaimed[m.Type] {
			isClaimed[m.Type] = true
			claims = append(claims, c)
		}
	}
	return slices.DeleteFunc(devices, func(m *worldfile.Model) bool { return isClaimed[m.Type] }), claims
}

// omissions collects the robots that lack a device, for one warning about each claim.
type omissions struct {
	claims []claim
	robots map[claim][]string
}

func (o *omissions) add(c claim, robot string) {
	if o.robots[c] == nil {
		o.claims = append(o.claims, c)
	}
	o.robots[c] = append(o.robots[c], robot)
}

func (o *omissions) warnings() (all problem.List) {
	for _, c := range o.claims {
		robots := o.robots[c][0]
		if others := len(o.robots[c]) - 1; others > 0 {
			robots += fmt.Sprintf(" and %d more", others)
		}
		advice := "to serve it, remove ctrl from the world and run init again"
		verb := "claims"
		if !c.isCertain {
			advice = "if it does not call GetUnusedModelOfType, add the device to provides"
			verb = "may claim"
		}
		all.Warnf(c.plugin.Pos, "left out the %s of %s: the plug-in %q %s it, and Player exits if it is to serve a claimed device; %s",
			c.modelType, robots, problem.Short(c.plugin.Name), verb, advice)
	}
	return all
}
