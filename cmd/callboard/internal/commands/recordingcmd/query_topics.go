package recordingcmd

import (
	"context"
	"fmt"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/player"
)

// checkTopics refuses a topic or field that the current run does not have, and a query
// without topics on a bag that has nothing else.
func (q *querier) checkTopics(ctx context.Context) error {
	named := search.NamedTopics(q.query)
	if named == nil {
		for _, source := range q.current.Sources {
			if source.File.TimingTopics() != nil {
				return check.NoMessages(source.File, &recording.Survey{})
			}
		}
		return nil
	}
	var topics []*player.Topic
	for _, source := range q.current.Sources {
		devices, err := q.devicesOf(ctx, source.File, named)
		if err != nil {
			return err
		}
		for _, d := range devices {
			if d.Annotation.Topic != nil {
				topics = append(topics, d.Annotation.Topic)
			}
		}
	}
	if err := q.query.CheckTopics(topics); err != nil {
		return q.wrong(err)
	}
	return nil
}

// devicesOf returns at least the topic devices of a recording.
func (q *querier) devicesOf(ctx context.Context, f *recording.File, named func(*player.Topic) bool) (devices []*player.Device, err error) {
	if f.Format() == recording.Bag {
		return f.TopicDevices(named)
	}
	survey, err := surveyFile(ctx, q.env, f) // a clip has the topics of its rule
	if err != nil {
		return nil, err
	}
	for _, robot := range survey.Robots {
		devices = append(devices, robot.Devices...)
	}
	return devices, nil
}

// topicMisfit returns an error if a message did not fit its topic's definition, because the
// results lack it. Rules count such messages as damage instead.
func (q *querier) topicMisfit() error {
	for _, f := range q.files {
		if p := bags.Misfit(f.File); p != nil && !q.judges {
			return fmt.Errorf("the results lack the messages that do not fit their topic's definition, such as %v", p)
		}
	}
	return nil
}
