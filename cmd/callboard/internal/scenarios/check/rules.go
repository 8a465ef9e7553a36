package check

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/bags"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/problem"
)

// Configuration checks a Callboard configuration. Its rules can use the zones of the worlds
// and recordings in Checker.Files, and should select robots of those or of its own.
func (k *Checker) Configuration(files ...string) {
	c, problems := k.cache().Configuration(files)
	if problems.Err() == nil {
		k.reportWorldWarnings(c)
	}
	k.loadedConfiguration(c, problems)
}

// loadedConfiguration reports the problems of loading c, and checks its rules.
func (k *Checker) loadedConfiguration(c *config.Config, problems problem.List) {
	if problems.Err() != nil || len(c.Rules) == 0 {
		if k.report(problems...); problems.Err() == nil {
			k.report(c.Advice()...)
			k.warnOfSetup(c, nil)
		}
		return
	}
	k.report(scenario.WithoutUnusedRules(problems)...)
	k.report(c.Advice()...)
	k.rules(c)
	k.warnOfSetup(c, nil)
}

// reportWorldWarnings reports the warnings of the worlds that c's Player configurations name.
func (k *Checker) reportWorldWarnings(c *config.Config) {
	reported := map[string]bool{}
	for _, p := range c.Players {
		if p.WorldFile == "" || reported[p.WorldFile] {
			continue
		}
		reported[p.WorldFile] = true
		if w, _ := scenario.LoadWorld(scenario.ReadFile, p.WorldFile); w != nil {
			k.report(w.Warnings...)
			k.warnOfStageCrashes(w)
			k.warnOfStarts(w)
		}
	}
}

func (k *Checker) rules(c *config.Config) {
	if s, _ := (&Checker{Report: func(Finding) {}}).Scenario(nil, k.Files); s != nil { // the files report their own problems
		zones := map[string][][2]float64{}
		maps.Copy(zones, s.Config.Zones)
		maps.Copy(zones, c.Zones)
		c.Zones = zones
	}
	k.report(c.CheckConditionsOn(sync.OnceValue(k.bagTopics))...)
	if c.Fleet == nil { // the robots of a fleet are not known
		k.report(c.UnusedRules(slices.Concat(c.RobotNames(), k.robots()))...)
	}
}

// robots returns the robots of the worlds and recordings in Checker.Files.
func (k *Checker) robots() (names []string) {
	for _, name := range k.Files {
		if _, ok := bundled.Find(name); ok || strings.EqualFold(filepath.Ext(name), ".world") {
			if w, _ := scenario.LoadWorld(bundled.Resolve(k.Open, name)); w != nil {
				for _, m := range w.All() {
					if m.Position != nil {
						names = append(names, m.Name)
					}
				}
			}
		} else if info, err := os.Stat(name); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			continue // a pipe can be read only once
		} else if f, err := bags.Open(name); err == nil {
			if f.Recognized() {
				devices, _ := f.Begins() // File reports the error
				for _, d := range devices {
					names = append(names, d.Robot)
				}
			}
			f.Close()
		}
	}
	return names
}

// HasRules reports whether a configuration file has rules.
func (k *Checker) HasRules(files ...string) bool {
	c, _ := k.cache().Configuration(files)
	return len(c.Rules) > 0
}
