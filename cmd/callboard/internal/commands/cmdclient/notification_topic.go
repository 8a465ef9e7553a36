package cmdclient

// shownTopicValues is how many fields of a ROS message are shown.
const shownTopicValues = 8

// topicReading lists a topic's name and the first fields of its message, without the header.
func (n *NotificationPrinter) topicReading(reading []byte) (fields []string) {
	for name, value := range Members(reading) {
		switch name {
		case "topic", "error":
			fields = append(fields, n.field(name, value))
		case "message":
			fields = n.appendLeaves(fields, "", value)
		}
	}
	if len(fields) > 1+shownTopicValues {
		fields = append(fields[:1+shownTopicValues], "…")
	}
	return fields
}

func (n *NotificationPrinter) appendLeaves(fields []string, prefix string, message []byte) []string {
	for name, value := range Members(message) {
		switch {
		case prefix+name == "header":
		case value[0] == '{':
			fields = n.appendLeaves(fields, prefix+name+".", value)
		default:
			fields = append(fields, n.field(prefix+name, value))
		}
	}
	return fields
}
