package bags

import (
	"slices"
	"sync"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/rosdef"
	"callboard/player"
)

// bagView is the result of a survey: what becomes of each topic of a bag.
type bagView struct {
	topics  map[topicKey]*toplayer.Topic
	layout  *toplayer.Layout
	derived []*player.Device
	scaled  sync.Once // see findScales
	clocked sync.Once // see findClock
	clock   *toplayer.Topic
}

func (b *bag) newView() *bagView {
	v := &bagView{topics: map[topicKey]*toplayer.Topic{}}
	var topics []*toplayer.Topic
	for _, listed := range b.listed {
		t := &toplayer.Topic{Name: listed.Name, Type: listed.Type, Encoding: listed.Encoding, Empty: listed.Count == 0}
		v.topics[keyOf(listed)] = t
		topics = append(topics, t)
	}
	v.layout = toplayer.NewLayout(topics)
	v.layout.SetPoses(b.settings.Poses)
	return v
}

// view surveys the bag, once for each kind of view. A view without frames has the
// same robots, devices and reading times, but may lack poses and mounts.
func (b *bag) view(skipFrames bool) (*bagView, error) {
	if skipFrames {
		if v := b.frameless(); v != nil && !b.borrowsSensors() {
			return v, nil
		}
	}
	if err := b.group.survey(); err != nil {
		return nil, err
	}
	return b.full, nil
}

// borrowsSensors reports whether another file of the group shows more sensors on one of the bag's topics.
func (b *bag) borrowsSensors() bool {
	needsSurvey := func(other *bag) bool { return other.frameless() == nil }
	return slices.ContainsFunc(b.group.bags, needsSurvey) && b.group.survey() == nil && b.full.layout.HasSharedTopics()
}

// surveyStart returns a view without frames, or nil if the robots and their
// devices could depend on tf after the start of the bag.
func (b *bag) surveyStart() *bagView {
	v := b.newView()
	if !v.layout.HasTF() || b.survey(v, false) != nil || !v.layout.FinishWithoutFrames() {
		return nil
	}
	return v
}

// choose restarts a reader with some of the topics, which it returns.
func (v *bagView) choose(in *rosbag.Reader, keep func(*toplayer.Topic) bool) map[*rosbag.Topic]*toplayer.Topic {
	chosen := map[*rosbag.Topic]*toplayer.Topic{}
	in.Select(func(t *rosbag.Topic) bool {
		if ours := v.topics[keyOf(t)]; ours != nil && keep(ours) {
			chosen[t] = ours
		}
		return chosen[t] != nil
	})
	return chosen
}

// PoseSetting is what a robot's settings say about its pose in a ROS bag.
type PoseSetting = toplayer.PoseSetting

// Settings change how a ROS bag is read.
type Settings struct {
	// Poses has the settings of robots by their names in the bag. The name "" stands for the only robot.
	Poses map[string]PoseSetting
	// Types defines the types that the bag does not. Default: the built-in types.
	Types *rosdef.Library
}

// Configure must be called before the file is read. Other formats ignore it.
func Configure(f *recording.File, s Settings) {
	if b := bagOf(f); b != nil {
		b.settings = s
	}
}

func (b *bag) LacksSensors() bool {
	v, err := b.view(true)
	return err == nil && !v.layout.HasSensors() // a Reader reports the error
}
