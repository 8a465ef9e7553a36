package check

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
)

const bagTypes = "expected LaserScan, MultiEchoLaserScan, Odometry, Range, Imu, NavSatFix or BatteryState messages"

// JoinBags makes the ROS bags among some files share their transforms, as they
// do in a query. It returns a function that closes them.
func (k *Checker) JoinBags(names []string) (closeAll func()) {
	k.bags = map[string]*recording.File{}
	var files []*recording.File
	for _, name := range names {
		if k.bags[name] != nil || !recording.IsBag(name) {
			continue
		}
		if f, err := k.openBag(name); err == nil { // File reports the error
			k.bags[name], files = f, append(files, f)
		}
	}
	bags.Join(files...)
	return func() {
		for _, f := range files {
			_ = f.Close()
		}
	}
}

func (k *Checker) openBag(name string) (*recording.File, error) {
	f, err := bags.Open(name)
	if err == nil && k.PrepareBag != nil {
		k.PrepareBag(f)
	}
	return f, err
}

// bag decodes a ROS bag and lists its mapped and skipped topics.
func (k *Checker) bag(name string) {
	f := k.bags[name]
	if f == nil {
		var err error
		if f, err = k.openBag(name); err != nil {
			k.fault(name, err)
			return
		}
		defer func() { _ = f.Close() }()
	}
	if len(k.Topics) > 0 {
		for _, topic := range k.Topics {
			k.topicFields(f, topic)
		}
		return
	}
	s, err := k.bagReadings(f)
	topics, fromTF := bags.Topics(f)
	hasValues := func(t bags.Topic) bool { return t.Queryable && t.Messages > 0 }
	switch {
	case err != nil:
		k.fault(name, err)
	case s.Messages == 0 && f.TimingTopics() != nil && slices.ContainsFunc(topics, hasValues):
		k.note(name, "ROS bag without sensor readings; conditions can read its topics with topic(\"NAME\")")
	case s.Messages == 0:
		k.report(problem.Problem{Place: problem.Place{File: name}, Warning: true, Message: "the bag contains no readings; " + bagTypes})
	default:
		k.note(name, "ROS bag with %s of %s, %.3f to %.3f s", phrase.Plural(int(s.Messages), "reading"), phrase.Plural(len(s.Robots), "robot"), s.First, s.Last)
	}
	for _, t := range topics {
		k.topic(name, t)
	}
	for _, d := range fromTF {
		k.more(name, "%s %s comes from tf, because the robot has no Odometry topic", d.Robot, d.Addr)
	}
	if err != nil {
		return
	}
	if _, err := f.World(); err != nil {
		k.fault(name, err)
	}
}

// bagReadings counts the readings and reports the problems.
func (k *Checker) bagReadings(f *recording.File) (*recording.Survey, error) {
	r, err := f.Reader(recording.Options{})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	s, c := newRunSurvey(f), &container{k: k}
	for {
		rec, err := r.Next()
		switch p, ok := errors.AsType[*problem.Problem](err); {
		case ok:
			c.problem(*p)
		case err == io.EOF:
			if c.problems > maxReported {
				k.note(f.Name(), "%s more", phrase.Plural(c.problems-maxReported, "problem"))
			}
			return s.End(), nil
		case err != nil:
			return nil, err
		default:
			s.add(k, f.Name(), rec)
		}
	}
}

func (k *Checker) topic(file string, t bags.Topic) {
	use := map[string]string{
		"readings": "mapped to " + t.Robot + " " + t.Device, "transforms": "mapped to mounts and pose",
		"floor_plan": "mapped to the floor plan", "skipped": "skipped: " + t.Reason, "pose": "mapped to pose",
	}[t.Use]
	switch {
	case t.Frame != "":
		use += fmt.Sprintf(" for the frame %q", t.Frame)
	case t.Use != "skipped" || t.Messages == 0:
	case t.Queryable && t.Reason == "unsupported type":
		use = "readable with topic()"
	case t.Queryable:
		use += "; readable with topic()"
	default:
		use += "; " + t.Problem
	}
	text := fmt.Sprintf("%s (%s): %s, %s", t.Name, t.Type, phrase.Plural(int(t.Messages), "message"), use)
	k.Report(Finding{File: file, Note: text, Detail: true, Topic: &t})
}
