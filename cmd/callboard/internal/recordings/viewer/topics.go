package viewer

import "callboard/player"

// LoadTopics reads and returns the ROS topics of the recordings. Call it before the viewer is
// served. The result is empty, but not nil, if there are none.
func (v *Viewer) LoadTopics() ([]*player.Topic, error) {
	v.topics = []*player.Topic{}
	for _, s := range v.sources {
		devices, err := s.File.TopicDevices(func(*player.Topic) bool { return true })
		if err != nil {
			return nil, err
		}
		for _, robot := range s.Survey.Robots { // a clip has the topics of its rule
			devices = append(devices, robot.Devices...)
		}
		for _, d := range devices {
			if d.Annotation.Topic != nil {
				v.topics = append(v.topics, d.Annotation.Topic)
			}
		}
	}
	return v.topics, nil
}
