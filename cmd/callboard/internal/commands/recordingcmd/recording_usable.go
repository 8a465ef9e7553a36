package recordingcmd

import (
	"context"
	"fmt"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/internal/phrase"
	"callboard/player"
	"callboard/subscribe/view"
)

// playable refuses a recording that has nothing to replay, and warns of one
// that is only partly usable.
func playable(env *cmdutil.Env, f *recording.File, s *recording.Survey) error {
	if len(s.Robots) == 0 || s.Messages == 0 && len(f.Objects()) == 0 {
		return check.NoMessages(f, s)
	}
	if missing := check.GeometryProblem(f, s); missing != nil {
		if !missing.Warning {
			return missing
		}
		fmt.Fprintln(env.Stderr, missing)
	}
	if first := s.FirstProblem; first != nil && !first.Warning {
		fmt.Fprintf(env.Stderr, "%s: warning: skipping %s, such as %v\n", f.Name(), phrase.Plural(int(s.Problems), "unreadable record"), first)
	}
	return nil
}

// answerable fails a query that found nothing because its input was unusable.
// Success would claim that the condition never held.
func (q *querier) answerable(ctx context.Context, r *search.Result) error {
	var tested, skipped uint64
	for _, robot := range r.Robots {
		tested += robot.Readings
		skipped += robot.Skipped[view.NoGeometry.String()] + robot.Skipped[view.NoConfig.String()]
	}
	if tested == 0 && r.Problems > 0 {
		return fmt.Errorf("no usable reading is left after %s", phrase.Plural(int(r.Problems), "unreadable record"))
	}
	if skipped == 0 || r.Notifications > 0 {
		return nil
	}
	var usable []*player.Device
	var missing error
	for _, source := range q.current.Sources {
		s, err := surveyFile(ctx, q.env, source.File)
		if err != nil {
			return err
		}
		usable = append(usable, s.Usable...)
		if missing == nil && len(s.Undescribed) > 0 {
			missing = fmt.Errorf("%s: %s", source.File.Name(), check.MissingGeometry(source.File, s))
		}
	}
	lacks := func(k view.Kind, own player.Interface) bool {
		return slices.Contains(q.query.Kinds(), k) && !slices.ContainsFunc(usable, func(d *player.Device) bool {
			return d.Interf == own || d.Interf == player.InterfaceRanger
		})
	}
	if tested == 0 || lacks(view.KindLaser, player.InterfaceLaser) || lacks(view.KindSonar, player.InterfaceSonar) {
		return missing
	}
	return nil
}
