package check

import (
	"callboard/bridge/recording"
	"callboard/player"
)

// bagTopics returns the topics of the ROS bags in Checker.Files, or nil if there is no readable bag.
func (k *Checker) bagTopics() (topics []*player.Topic) {
	for _, name := range k.Files {
		if !recording.IsBag(name) {
			continue
		}
		f, err := k.openBag(name)
		if err != nil {
			continue // File reports the error
		}
		devices, _ := f.TopicDevices(func(*player.Topic) bool { return true }) // likewise
		for _, d := range devices {
			topics = append(topics, d.Annotation.Topic)
		}
		f.Close()
	}
	return topics
}
