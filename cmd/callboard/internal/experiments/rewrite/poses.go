package rewrite

import (
	"fmt"

	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

// Poses returns the files of a world, with other poses for some of its models.
func Poses(open worldfile.Open, w *worldfile.World, poses map[*worldfile.Model]worldfile.Pose) (worldfile.Open, error) {
	parsed, problems := scenario.ParseWorld(open, w.File)
	if parsed == nil {
		return nil, problems.Err()
	}
	edits := map[problem.Place]edit{}
	for _, m := range w.All() {
		pose, isMoved := poses[m]
		if !isMoved {
			continue
		}
		if edits[m.Pos] != nil {
			return nil, errSharedText(m)
		}
		edits[m.Pos] = addProperties("pose " + parsed.FormatPose(pose))
	}
	f := newFiles(open)
	return f.Open, f.editSections(lexer.Stage, edits)
}

func errSharedText(m *worldfile.Model) error {
	return fmt.Errorf("%s: this text makes several robots, through a macro or an include, so %s cannot be changed alone; expected a line for each robot", m.Pos, m.Name)
}
