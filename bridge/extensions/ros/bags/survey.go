package bags

import (
	"errors"
	"fmt"
	"sync"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/problem"
)

// Limits of the start of a bag, which shows the clocks of its topics.
const (
	previewTime  = 5e9 // ns
	previewBytes = 16 << 20
)

// bagGroup is bags that share their transforms.
type bagGroup struct {
	bags     []*bag
	once     sync.Once
	surveyed bool
	err      error

	topicIndexes func() map[topicKey]uint16
}

func newBagGroup() *bagGroup {
	g := &bagGroup{}
	g.topicIndexes = sync.OnceValue(g.numberTopics)
	return g
}

// Join makes the ROS bags among some files share their static transforms, which
// a recorder writes only to the first file of a split bag. Bags that have a topic
// for the same time share nothing. Call Join before reading: it skips bags that
// have been read, and files of other formats.
func Join(files ...*recording.File) {
	g := newBagGroup()
	for _, f := range files {
		if b := bagOf(f); b != nil && b.group != g && len(b.group.bags) == 1 && !b.group.surveyed {
			g.bags, b.group = append(g.bags, b), g
		}
	}
}

// survey completes the layouts of the bags, once.
func (g *bagGroup) survey() error {
	g.once.Do(func() {
		g.surveyed = true
		var layouts []*toplayer.Layout
		hasTF := false
		for _, b := range g.bags {
			b.full = b.newView()
			layouts, hasTF = append(layouts, b.full.layout), hasTF || b.full.layout.HasTF()
		}
		for _, b := range g.bags {
			if g.err = b.survey(b.full, hasTF); g.err != nil {
				return
			}
		}
		toplayer.Join(layouts)
		for _, b := range g.bags {
			if b.full.derived, g.err = b.full.layout.Finish(); g.err != nil {
				g.err = fmt.Errorf("%s: %w", b.name, g.err)
				return
			}
		}
	})
	return g.err
}

// survey reads the whole bag or its start. It leaves damage for the main pass to report.
func (b *bag) survey(v *bagView, whole bool) error {
	in, err := b.acquire()
	if err != nil {
		return err
	}
	defer b.release(in)
	topics := v.choose(in, func(t *toplayer.Topic) bool { return v.layout.Converts(t) || whole && t.Use == toplayer.FloorPlan })
	var start, read int64
	for early := true; b.ctx.Err() == nil && (whole || v.layout.HasTF() || !v.layout.Settled()); {
		m, err := in.Next()
		if errors.As(err, new(*problem.Problem)) {
			continue
		} else if err != nil {
			return b.ctx.Err()
		}
		t := topics[m.Topic]
		v.layout.Survey(t, m.Time, m.Data, early)
		if start == 0 && t.Use == toplayer.Readings {
			start = m.Time
		}
		if v.layout.Converts(t) {
			read += int64(len(m.Data)) + 64
		}
		early = early && read < previewBytes && (start == 0 || m.Time-start <= previewTime)
		if !early && !whole && v.layout.Seen() {
			break
		}
	}
	return b.surveyFrames(v, in)
}

// surveyFrames completes a survey of the start with the scanners and sonars that start later.
func (b *bag) surveyFrames(v *bagView, in *rosbag.Reader) error {
	topics := v.choose(in, (*toplayer.Topic).IsRanging)
	for _, t := range topics {
		t.ResetFrames()
	}
	for len(topics) > 0 && b.ctx.Err() == nil {
		m, err := in.Next()
		if err == nil {
			topics[m.Topic].SurveyFrame(m.Time, m.Data)
		} else if !errors.As(err, new(*problem.Problem)) {
			break
		}
	}
	return b.ctx.Err()
}

func (b *bag) warning(text string) *problem.Problem {
	return &problem.Problem{Place: problem.Place{File: b.name}, Warning: true, Message: text}
}

func (b *bag) warnings(texts []string) (all []*problem.Problem) {
	for _, text := range texts {
		all = append(all, b.warning(text))
	}
	return all
}

// Guesses returns the warnings about a ROS bag's robots, mounts and frames, which
// a Reader also reports before the first record. Other formats have none.
func Guesses(f *recording.File) []*problem.Problem {
	b := bagOf(f)
	if b == nil || b.group.survey() != nil { // a Reader reports the error
		return nil
	}
	return b.warnings(b.full.layout.Warnings)
}
