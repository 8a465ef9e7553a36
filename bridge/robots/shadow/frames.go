package shadow

import "callboard/subscribe/proximity"

// Frame is a proximity tick that the active has closed. The standby cannot compute it: it has
// no poses of other brokers, and does not know which poses were late.
type Frame struct {
	Number   uint64           `wire:"1"`
	Time     int64            `wire:"2"`
	Poses    []proximity.Pose `wire:"3"`
	Dropped  []string         `wire:"4"`
	Preview  bool             `wire:"5"`
	Unplaced []string         `wire:"6"`
	Fleet    *proximity.Fleet `wire:"7"`
}

// Ticked says that a robot was tested on an earlier Frame, by a version of the matcher.
type Ticked struct {
	Robot   string `wire:"1"`
	Version uint64 `wire:"2"`
	Number  uint64 `wire:"3"`
	Epoch   uint32 `wire:"4"` // of the active's session

	frame *proximity.Frame // set by Frames.Resolve; nil if it is unknown
}

func (*Frame) item() {}

func (*Ticked) item() {}

// Frame records a frame and returns its number. It is sent before all later items.
func (r *Recorder) Frame(f *proximity.Frame) (number uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.frame++; r.on {
		r.frames = Append(r.frames, &Frame{r.frame, f.Time, f.Poses, f.Dropped, f.Preview, f.Unplaced, f.Fleet})
	}
	return r.frame
}

func (r *Recorder) takeFrames(b []byte) []byte {
	b, r.frames = append(b, r.frames...), r.frames[:0]
	return b
}

// Ticked notes that the robot was tested on a frame.
func (t *Trail) Ticked(version, number uint64, epoch uint32) {
	t.note(&Ticked{Robot: t.robot, Version: version, Number: number, Epoch: epoch})
}

// Frames holds the active's latest frames at the standby. The zero value is ready to use.
type Frames struct {
	first  uint64 // the number of recent[0]
	recent []*proximity.Frame
	poses  int
}

// Bounds of Frames.
const (
	maxFrames = 1024
	maxPoses  = 1 << 18
)

// Resolve keeps the frames among items, and connects each Ticked to its frame.
func (f *Frames) Resolve(items []Item) {
	for _, item := range items {
		switch x := item.(type) {
		case *Frame:
			if x.Number != f.first+uint64(len(f.recent)) {
				*f = Frames{first: x.Number}
			}
			for len(f.recent) >= maxFrames || f.poses > maxPoses {
				f.poses -= len(f.recent[0].Poses)
				f.recent[0] = nil
				f.first, f.recent = f.first+1, f.recent[1:]
			}
			frame := proximity.NewFrame(x.Time, x.Poses, x.Dropped, x.Preview)
			frame.Unplaced = x.Unplaced
			frame.Fleet = x.Fleet
			f.recent = append(f.recent, frame)
			f.poses += len(x.Poses)
		case *Ticked:
			if i := x.Number - f.first; i < uint64(len(f.recent)) {
				x.frame = f.recent[i]
			}
		}
	}
}

// LastFrame returns the last frame on which the active tested the robot, or nil.
func (r *Robot) LastFrame() *proximity.Frame {
	if r.ticked == nil {
		return nil
	}
	return r.ticked.frame
}
