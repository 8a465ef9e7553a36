package player

import "strings"

// Topic describes the ROS topic behind a device of InterfaceTopic. It is immutable.
type Topic struct {
	Name       string `json:"name"`                 // absolute, such as "/r1/cmd_vel"
	Namespace  string `json:"namespace,omitempty"`  // of the robot, such as "/r1"; "" or "/" for the root
	Type       string `json:"type"`                 // such as "geometry_msgs/msg/Twist"
	Encoding   string `json:"encoding,omitempty"`   // of the messages: "ros1" or "cdr"
	Definition string `json:"definition,omitempty"` // of the type, followed by those of the types that it uses
	Problem    string `json:"problem,omitempty"`    // why the messages cannot be decoded; "": they can
	Foreign    bool   `json:"foreign,omitempty"`    // it is another robot's, so only its absolute name stands for it
}

// ResolveTopic returns the absolute form of a topic name that may be relative to a namespace.
func ResolveTopic(namespace, name string) string {
	if strings.HasPrefix(name, "/") {
		return name
	}
	if namespace = strings.Trim(namespace, "/"); namespace == "" {
		return "/" + name
	}
	return "/" + namespace + "/" + name
}

// Relative returns the name within the robot's namespace, or "" if the topic is outside it.
func (t *Topic) Relative() string {
	if t.Foreign {
		return ""
	}
	name := strings.TrimPrefix(t.Name, "/")
	namespace := strings.Trim(t.Namespace, "/")
	if namespace == "" {
		return name
	}
	if rest, ok := strings.CutPrefix(name, namespace); ok && strings.HasPrefix(rest, "/") {
		return rest[1:]
	}
	return ""
}

// ownMark precedes an absolute name that stands for no Foreign topic. No ROS name has it.
const ownMark = "?"

// OwnTopicName returns a name that stands for the same topic, unless that is Foreign.
func OwnTopicName(name string) string {
	if strings.HasPrefix(name, "/") {
		return ownMark + name
	}
	return name
}

// PlainTopicName undoes OwnTopicName.
func PlainTopicName(name string) string { return strings.TrimPrefix(name, ownMark) }

// HasName reports whether an absolute or relative name stands for the topic.
func (t *Topic) HasName(name string) bool {
	name, mustBeOwn := strings.CutPrefix(name, ownMark)
	if mustBeOwn && t.Foreign {
		return false
	}
	if absolute, ok := strings.CutPrefix(name, "/"); ok {
		return absolute == strings.TrimPrefix(t.Name, "/")
	}
	return name != "" && name == t.Relative()
}

// Equal reports whether two descriptions, either of which may be nil, are the same.
func (t *Topic) Equal(other *Topic) bool {
	return t == other || t != nil && other != nil && *t == *other
}
