package iface

import "callboard/player"

// DataTopicMessage is the only subtype of the topic interface, Callboard's extension for ROS topics.
const DataTopicMessage uint8 = 1

// TopicData is one serialized ROS message. The device's player.Topic says how to decode it.
type TopicData struct {
	Data []byte
}

var topicMessages = []entry{
	{player.Data, DataTopicMessage, "MESSAGE", body[TopicData]},
}
