package robots

import "callboard/bridge/extensions/clip/clipwriter"

// Clip describes a file that a rule has recorded.
type Clip = clipwriter.Clip

// Clips returns the clips of the rules in force, newest first, with those of earlier processes.
// It reads their folders.
func (r *Robots) Clips() []Clip { return r.clips.List() }

// ListPendingClipsIn makes Run list the unwritten clips in a directory, and report those that
// an earlier process left there. Only one process may use the directory. Call it before Run.
func (r *Robots) ListPendingClipsIn(dir string) { r.clips.ListPendingIn(dir) }
