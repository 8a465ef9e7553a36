package bags

import (
	"errors"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/problem"
)

// findScales reads the battery topics ahead, because any message may show the
// scale of the earlier ones. It returns a warning for each scale that is a
// guess, and leaves errors for the main pass to report.
func (b *bag) findScales(v *bagView, in *rosbag.Reader) []*problem.Problem {
	v.scaled.Do(func() {
		open := v.choose(in, (*toplayer.Topic).NeedsScale)
		for len(open) > 0 && b.ctx.Err() == nil {
			m, err := in.Next()
			if errors.As(err, new(*problem.Problem)) {
				continue
			} else if err != nil {
				return
			}
			if t := open[m.Topic]; t != nil {
				if t.FindScale(m.Data); !t.NeedsScale() {
					delete(open, m.Topic)
				}
			}
		}
	})
	var warnings []*problem.Problem
	for _, t := range b.listed {
		if text := v.topics[keyOf(t)].ScaleWarning(); text != "" {
			warnings = append(warnings, b.warning(text))
		}
	}
	return warnings
}
