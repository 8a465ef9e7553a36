package view

import "callboard/player"

// topicProblem returns why a topic has no current message, with the remedy, or "".
func (v *device) topicProblem() string {
	a := &v.dev.Annotation
	switch {
	case v.schema.topic.Problem != "":
		return v.schema.topic.Problem
	case a.Silent:
		return "no node publishes it"
	case a.Unreported&player.UnreportedLost != 0 && v.input.Guess() != "":
	case !v.input.MayMissEvents():
		return ""
	case a.Unreported&player.UnreportedQueued != 0:
		return "the link to the bridge has a backlog; reduce its traffic, or use a faster link"
	}
	return "a message may have been lost in a backlog or a restart of its node, and none has come since; latch or repeat the topic"
}
