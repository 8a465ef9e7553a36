package condition

import (
	"strings"

	"callboard/player"
)

// ownTopicsComment ends a text whose absolute names stand for no topic of another robot. It is
// part of the text because results, histories and failures are shared between equal texts.
const ownTopicsComment = "\n// without the topics of other robots"

// WithOwnTopics returns a text that means the same, except that it finds no topic of another robot.
func WithOwnTopics(text string) string { return text + ownTopicsComment }

// topicName returns the name by which a program looks up a topic.
func (c *checker) topicName(written string) string {
	if strings.HasSuffix(c.place.text, ownTopicsComment) {
		return player.OwnTopicName(written)
	}
	return written
}
