package recording

import (
	"strings"

	"callboard/internal/mcap"
	"callboard/internal/rosdef"
	"callboard/player"
	"callboard/player/iface"
)

// rosChannel is the channel on which a topic device's messages appear in their
// own encoding, for Foxglove and ROS tools.
type rosChannel struct {
	topic  *player.Topic
	stream *stream
}

// drawTopic writes a ROS message as it was published.
func (w *MCAPWriter) drawTopic(rec *Record, c *deviceChannels, message *iface.TopicData, log, published uint64) error {
	if rec.Device == nil {
		return nil
	}
	described := rec.Device.Annotation.Topic
	if described == nil || described.Problem != "" {
		return nil
	}
	if !described.Equal(c.ros.topic) {
		opened, err := w.openTopic(rec, described)
		if err != nil {
			return err
		}
		c.ros = rosChannel{described, opened}
	}
	return w.put(c.ros.stream, log, published, message.Data)
}

// openTopic adds the channel of a ROS topic. A name that is taken, as /tf is by
// the drawn transforms, goes below the device's own.
func (w *MCAPWriter) openTopic(rec *Record, described *player.Topic) (*stream, error) {
	schema := mcap.Schema{Name: described.Type, Encoding: "ros1msg", Data: []byte(described.Definition)}
	if described.Encoding == rosdef.CDR {
		schema.Encoding = "ros2msg"
		if strings.Count(schema.Name, "/") == 1 {
			schema.Name = strings.Replace(schema.Name, "/", "/msg/", 1)
		}
	}
	id, err := w.out.AddSchema(schema)
	if err != nil {
		return nil, err
	}
	name := "/" + strings.TrimPrefix(described.Name, "/")
	if name == "/tf" || w.shared[name] != nil {
		name = topic(rec) + name
	}
	opened, err := w.stream(mcap.Channel{Topic: name, SchemaID: id, Encoding: described.Encoding, Group: groupDrawn})
	if err == nil {
		w.shared[name] = opened
	}
	return opened, err
}
