package check

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/player"
)

// Field is a field of a ROS topic that holds a number, bool or string, or an array of those.
type Field struct {
	Topic string `json:"topic"`
	Field string `json:"field"` // such as pose.covariance or status[].level
	Type  string `json:"type"`
}

// topicFields lists the fields of a bag's topics with a name, and validates their messages.
func (k *Checker) topicFields(f *recording.File, name string) {
	named := func(t *player.Topic) bool { return t.HasName(name) || t.HasName("/"+name) }
	devices, err := f.TopicDevices(named)
	if err != nil {
		k.fault(f.Name(), err)
		return
	}
	var names []string
	listed := map[uint16]bool{}
	for _, d := range devices {
		t := d.Annotation.Topic
		names = append(names, t.Name, t.Relative())
		if named(t) && !listed[d.Index] {
			listed[d.Index] = true
			k.fields(f.Name(), t)
		}
	}
	if len(listed) == 0 {
		k.report(problem.Problem{Place: problem.Place{File: f.Name()}, Message: unknownTopic(name, names)})
	} else if err := k.validateTopics(f, named); err != nil {
		k.fault(f.Name(), err)
	}
}

func unknownTopic(name string, known []string) string {
	known = slices.DeleteFunc(known, func(name string) bool { return name == "" })
	if nearest := problem.Nearest(name, known); nearest != "" {
		return fmt.Sprintf("the bag has no topic %q; did you mean %q?", name, nearest)
	}
	return fmt.Sprintf("the bag has no topic %q; check without --topic lists the topics", name)
}

func (k *Checker) fields(file string, t *player.Topic) {
	if t.Problem != "" {
		k.report(problem.Problem{Place: problem.Place{File: file}, Message: fmt.Sprintf("%q cannot be decoded: %s", t.Name, t.Problem)})
		return
	}
	messageType, err := rosdef.Parse(t.Type, t.Encoding, t.Definition)
	if err != nil {
		k.fault(file, err)
		return
	}
	var fields []Field
	width := 0
	messageType.Leaves(func(path string, leaf *rosdef.Type) {
		fields = append(fields, Field{Topic: t.Name, Field: path, Type: leaf.Name})
		width = max(width, len(path))
	})
	k.note(file, "%s (%s) has %s", t.Name, t.Type, phrase.Plural(len(fields), "field"))
	for _, field := range fields {
		k.Report(Finding{File: file, Note: fmt.Sprintf("%-*s  %s", width, field.Field, field.Type), Detail: true, Field: &field})
	}
}

// validateTopics reports the messages of some topics that do not fit their definitions, and any damage.
func (k *Checker) validateTopics(f *recording.File, named func(*player.Topic) bool) error {
	o := f.TimeOptions()
	o.Topics = named
	r, err := f.Reader(o)
	if err != nil {
		return err
	}
	defer r.Close()
	c := &container{k: k}
	for {
		_, err := r.Next()
		switch p, isProblem := errors.AsType[*problem.Problem](err); {
		case isProblem:
			if recording.IsDamage(p) {
				c.problem(*p)
			}
		case err == io.EOF:
			if c.problems > maxReported {
				k.note(f.Name(), "%s more", phrase.Plural(c.problems-maxReported, "problem"))
			}
			return nil
		case err != nil:
			return err
		}
	}
}
