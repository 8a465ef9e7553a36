package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/search"
	"callboard/player"
	"callboard/player/problem"
	"callboard/player/run"
	"callboard/subscribe/view"
)

// noMessages explains why a recording has no messages.
func noMessages(f *run.File, s *run.Survey) error {
	switch {
	case !f.Recognized() && s.FirstProblem != nil && strings.Contains(filepath.Base(f.Name()), ".log"):
		return fmt.Errorf("%s: %s\nas a Player log: %v", f.Name(), unknownFormat, s.FirstProblem)
	case !f.Recognized() && f.Size() > 0:
		return fmt.Errorf("%s: %s", f.Name(), unknownFormat)
	case s.FirstProblem != nil:
		return fmt.Errorf("%s contains no readable messages: %v", f.Name(), s.FirstProblem)
	case f.Format() == run.Bag:
		return fmt.Errorf("%s contains no readings; %s (callboard check lists its topics)", f.Name(), bagTypes)
	case f.Format() == run.MCAP:
		return fmt.Errorf("%s contains no device messages; %s", f.Name(), keepPlayerTopics)
	}
	return fmt.Errorf("%s contains no messages", f.Name())
}

const keepPlayerTopics = "query, replay and view need messages on the topics that end in /player"

// missingGeometry explains that a recording's scans cannot be interpreted.
func missingGeometry(f *run.File, s *run.Survey) string {
	var names []string
	for _, d := range s.Undescribed {
		names = append(names, fmt.Sprintf("%s %s", d.Robot, d.Addr))
	}
	keep := "its ## lines and its lines of type 004"
	if f.Format() == run.MCAP {
		keep = "all messages on /callboard/events"
	}
	return fmt.Sprintf("the scans of %s are unusable because the geometry or configuration is missing; when you cut this recording, keep %s", listed(names), keep)
}

// geometryProblem reports scans without geometry, or returns nil. It is an error
// for an MCAP file that has nothing else. For a log it is always a warning,
// because Player writes and replays such logs.
func geometryProblem(f *run.File, s *run.Survey) *problem.Problem {
	if len(s.Undescribed) == 0 {
		return nil
	}
	return &problem.Problem{Place: problem.Place{File: f.Name()}, Message: missingGeometry(f, s), Warning: len(s.Usable) > 0 || f.Format() == run.Log}
}

// playable refuses a recording that has nothing to replay, and warns of one
// that is only partly usable.
func (p *program) playable(f *run.File, s *run.Survey) error {
	if len(s.Robots) == 0 || s.Messages == 0 && len(f.Objects()) == 0 {
		return noMessages(f, s)
	}
	if missing := geometryProblem(f, s); missing != nil {
		if !missing.Warning {
			return missing
		}
		fmt.Fprintln(p.stderr, missing)
	}
	if first := s.FirstProblem; first != nil && !first.Warning {
		fmt.Fprintf(p.stderr, "%s: warning: skipping %s, such as %v\n", f.Name(), plural(int(s.Problems), "unreadable record"), first)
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
		return fmt.Errorf("no usable reading is left after %s", plural(int(r.Problems), "unreadable record"))
	}
	if skipped == 0 || r.Notifications > 0 {
		return nil
	}
	var usable []*player.Device
	var missing error
	for _, source := range q.sources {
		s, err := q.p.survey(ctx, source.File)
		if err != nil {
			return err
		}
		usable = append(usable, s.Usable...)
		if missing == nil && len(s.Undescribed) > 0 {
			missing = fmt.Errorf("%s: %s", source.File.Name(), missingGeometry(source.File, s))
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

func needsGeometry(i player.Interface) bool {
	return i == player.InterfaceSonar || i == player.InterfaceRanger
}

// geometry reports the scans of a recording that cannot be interpreted.
func (k *checker) geometry(f *run.File) {
	s, err := f.Survey(context.Background(), nil)
	if err != nil {
		k.fault(f.Name(), err)
	} else if p := geometryProblem(f, s); p != nil {
		k.tell(*p)
	}
}
