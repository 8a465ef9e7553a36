package search

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// runDamage is what the files of a run lack together.
type runDamage struct {
	missing, atEdges float64  // shares of the run; see recording.Damage
	edgeSeconds      float64  // the duration of atEdges
	refusals         []string // describe the files that need --allow-damaged
}

// damageCache spares the results of a Search from reading a file again.
type damageCache struct {
	topics func(*player.Topic) bool // that were read
	byFile map[*recording.File]recording.Damage
}

func (c *damageCache) of(f *recording.File) (recording.Damage, error) {
	if known, isKnown := c.byFile[f]; isKnown {
		return known, nil
	}
	damage, err := f.Damage(c.topics)
	if err == nil {
		c.byFile[f] = damage
	}
	return damage, err
}

// Incomplete returns what the sources lack although their records may all be readable: see
// recording.File.Incomplete. If there is any, the verdict needs ApplyDamage.
func Incomplete(sources []Source) (all []*problem.Problem) {
	for _, source := range sources {
		p := source.File.Incomplete()
		if p != nil && !slices.ContainsFunc(all, func(other *problem.Problem) bool { return *other == *p }) {
			all = append(all, p)
		}
	}
	return all
}

// ApplyDamage corrects a verdict, which covers only the readable messages, for what the files lack.
// It reads them again. Unless damage is allowed, any of it makes an unbroken rule an error.
func (result *Result) ApplyDamage(sources []Source, allowed bool, minCoverage *float64) error {
	damage, err := measureDamage(sources, result.damage)
	if err != nil {
		return err
	}
	for i := range result.Verdict.Rules {
		rule := &result.Verdict.Rules[i]
		if rule.Outcome == judge.Skip {
			continue
		}
		ofReadable := rule.Coverage.Share
		damage.lowerShare(&rule.Coverage)
		rule.Weakest.Share = max(0, rule.Weakest.Share-(ofReadable-rule.Coverage.Share))
		for _, robot := range result.Robots {
			if subscribe.MatchesAny(rule.Rule.Robots, robot.Robot) {
				damage.addCause(&rule.Coverage, robot.Robot)
			}
		}
		switch {
		case len(rule.Failures) > 0:
		case len(damage.refusals) > 0 && !allowed:
			if rule.Reason != "" {
				rule.Reason += "; "
			}
			rule.Outcome = judge.Error
			rule.Reason += "the recording is damaged: " + strings.Join(damage.refusals, "; ") + "; use query --allow-damaged to judge the readable part"
		case allowed && minCoverage == nil: // the judge has applied the default to the readable part
		default:
			rule.RequireCoverage(minCoverage)
		}
	}
	return nil
}

func measureDamage(sources []Source, cache *damageCache) (total runDamage, err error) {
	var files []recording.Damage
	fileSeconds := 0.0
	for _, source := range sources {
		d, err := cache.of(source.File)
		if err != nil {
			return total, fmt.Errorf("%s: %w", source.File.Name(), err)
		}
		if (d.Unknown || d.Missing > 0) && !slices.Contains(total.refusals, describeDamage(d)) {
			total.refusals = append(total.refusals, describeDamage(d))
		}
		d.Seconds = max(d.Seconds, 1e-9) // a file with one message has a weight too
		fileSeconds += d.Seconds
		files = append(files, d)
	}
	for _, d := range files {
		weight := d.Seconds / fileSeconds
		total.missing += d.Missing * weight
		total.atEdges += d.AtEdges * weight
		total.edgeSeconds += d.AtEdges * d.Seconds
	}
	return total, nil
}

func describeDamage(d recording.Damage) string {
	cause := *d.First
	cause.Warning = false
	if d.Unknown {
		return fmt.Sprintf("an unknown amount is missing (%v)", cause)
	}
	return fmt.Sprintf("%.3g %% is missing (%v)", 100*d.Missing, cause)
}

// lowerShare counts the missing part as untested. The judge may have counted a gap between
// readable messages as silence already, but knows nothing of the time beyond them.
func (d runDamage) lowerShare(c *judge.Coverage) {
	var blind, unreadable float64 // s
	for _, b := range c.Blind {
		blind += b.Seconds
		if b.Code == condition.Unreadable {
			unreadable += b.Seconds
		}
	}
	ofReadable := c.Share
	if unreadable > 0 {
		ofReadable += (1 - c.Share) * unreadable / blind
	}
	share := min(ofReadable*(1-d.atEdges), 1-d.missing)
	c.Share = min(c.Share, math.Round(share*1e9)/1e9)
}

// addCause lists the time beyond the readable messages among a robot's causes of blindness.
func (d runDamage) addCause(c *judge.Coverage, robot string) {
	seconds := math.Round(d.edgeSeconds*1000) / 1000
	i := slices.IndexFunc(c.Blind, func(b judge.Blind) bool { return b.Robot == robot && b.Code == condition.Unreadable })
	if i >= 0 {
		c.Blind[i].Seconds = max(c.Blind[i].Seconds, seconds)
	} else if seconds > 0 {
		lack := condition.Lack{Cause: condition.Unreadable}
		c.Blind = append(c.Blind, judge.Blind{Robot: robot, Cause: lack.String(), Code: lack.Cause, Seconds: seconds})
	}
}
