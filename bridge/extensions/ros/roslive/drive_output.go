package roslive

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
)

// driveTopics are the absolute names of a Drive's topics; "": none.
type driveTopics struct{ output, input, odometry string }

// output is the state of the output topic on one connection.
type output struct {
	channel   uint32 // 0: it is not advertised
	twistType string // of that channel
	refusal   error
}

func resolveTopic(namespace, name string) string {
	if name == "" || path.IsAbs(name) {
		return name
	}
	return path.Join("/", namespace, name)
}

// Review advertises the output, subscribes to what the Drive uses, and updates the warnings.
// Call it on a new connection and when its channels or graph change. odometry is the
// topic of the robot's nav_msgs/Odometry, or "".
func (d *Drive) Review(conn *Conn, namespace, odometry string) {
	if d.ReadOnly() {
		return
	}
	topics := driveTopics{resolveTopic(namespace, d.config.Output), resolveTopic(namespace, d.config.Input), odometry}
	var warnings []string
	if topics.input == topics.output {
		topics.input = ""
		warnings = append(warnings, "input is ignored, because it is the same topic as output, "+topics.output)
	}
	listed := map[string][]string{}
	for _, c := range conn.Channels() {
		twistType := twistTypeOf(c)
		if twistType != "" && !slices.Contains(listed[c.Topic], twistType) {
			listed[c.Topic] = append(listed[c.Topic], twistType)
		}
		if c.Topic == topics.odometry || c.Topic == topics.input && isTwistType(twistType) {
			_ = conn.Subscribe(c) // a failed write ends the connection
		}
	}
	next := d.advertise(conn, topics, listed)
	warnings = append(warnings, typeWarnings(topics, next, listed)...)
	if topics.odometry == "" {
		warnings = append(warnings, "no stop can be confirmed, because "+d.lackOfOdometry())
	}
	warnings = append(warnings, graphWarnings(conn, topics.output)...)

	d.mu.Lock()
	known := d.warnings
	if next.channel != d.output.channel {
		d.stops = 0
	}
	if topics.odometry != d.topics.odometry {
		d.feedback = feedback{}
		d.endWait(errors.New("the odometry topic has changed"))
	}
	d.conn = conn
	d.topics = topics
	d.output = next
	d.warnings = warnings
	d.mu.Unlock()
	for _, warning := range warnings {
		if !slices.Contains(known, warning) {
			d.config.Logger.Warn("problem with driving a ROS robot", "problem", warning)
		}
	}
}

// base returns the device whose odometry confirms stops, or nil.
func (d *Drive) base(devices []*player.Device) *player.Device {
	if d.config.Base == "" {
		return player.Base(devices)
	}
	for _, device := range devices {
		if local(device.Addr).String() == d.config.Base {
			return device
		}
	}
	return nil
}

func (d *Drive) lackOfOdometry() string {
	if d.config.Base != "" {
		return "the robot's base, " + d.config.Base + ", has no nav_msgs/Odometry topic"
	}
	return "the robot has no nav_msgs/Odometry topic"
}

// Uses reports whether the Drive needs the subscription of a topic.
func (d *Drive) Uses(topic string) bool {
	return d.conn != nil && topic != "" && (topic == d.topics.input || topic == d.topics.odometry)
}

// Warnings returns the present problems with driving the robot.
func (d *Drive) Warnings() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	warnings := slices.Clone(d.warnings)
	for _, problem := range []string{d.input.fault, d.input.offset} {
		if problem != "" {
			warnings = append(warnings, "input "+d.topics.input+": "+problem)
		}
	}
	return warnings
}

// advertise returns the next state of the output. A channel outlasts a refusal, to carry stops.
func (d *Drive) advertise(conn *Conn, topics driveTopics, listed map[string][]string) output {
	current := d.output
	if current.channel != 0 && topics.output != d.topics.output {
		_ = conn.Unadvertise(current.channel) // a failed write ends the connection
		current = output{}
	}
	twistType, err := d.chooseType(topics, current.twistType, listed)
	current.refusal = err
	if err != nil || twistType == current.twistType {
		return current
	}
	if current.channel != 0 {
		_ = conn.Unadvertise(current.channel)
	}
	name := "geometry_msgs/" + twistType
	if conn.Encoding() == rosdef.CDR {
		name = "geometry_msgs/msg/" + twistType
	}
	channel, err := conn.Advertise(topics.output, name, "") // the bridge has the definition
	if err != nil {
		return output{refusal: err}
	}
	return output{channel: channel, twistType: twistType}
}

// chooseType returns the type in which to publish. advertised is the present one, or "".
func (d *Drive) chooseType(topics driveTopics, advertised string, listed map[string][]string) (string, error) {
	const remedy = `set output_type to "Twist" or "TwistStamped"`
	if d.config.OutputType != "" {
		return d.config.OutputType, nil
	}
	topic := topics.output
	if len(listed[topic]) == 0 && advertised != "" {
		return advertised, nil
	}
	if len(listed[topic]) == 0 {
		topic = topics.input
	}
	switch types := listed[topic]; {
	case len(types) == 0:
		return "", fmt.Errorf("the type of %s is unknown, because the bridge does not list it; start the base, or %s", topics.output, remedy)
	case len(types) > 1:
		return "", fmt.Errorf("the type of %s is ambiguous: the bridge lists %s as %s; %s", topics.output, topic, strings.Join(types, " and "), remedy)
	case !isTwistType(types[0]):
		return "", fmt.Errorf("the bridge lists %s as %s; choose another topic, or %s", topic, types[0], remedy)
	default:
		return types[0], nil
	}
}

func typeWarnings(topics driveTopics, o output, listed map[string][]string) (warnings []string) {
	if o.refusal != nil {
		warnings = append(warnings, "driving is refused: "+o.refusal.Error())
	}
	for _, other := range listed[topics.output] {
		if o.refusal == nil && other != o.twistType {
			warnings = append(warnings, fmt.Sprintf("output_type is %s, but the bridge lists %s as %s; a base of that type receives nothing", o.twistType, topics.output, other))
		}
	}
	if types := listed[topics.input]; len(types) > 0 && !slices.ContainsFunc(types, isTwistType) {
		warnings = append(warnings, fmt.Sprintf("input %s is ignored: it is a %s, not a Twist or TwistStamped", topics.input, types[0]))
	}
	return warnings
}

// graphWarnings checks who else uses the output. The graph shows every client as the bridge's node.
func graphWarnings(conn *Conn, topic string) (warnings []string) {
	if !slices.Contains(conn.info.Capabilities, "connectionGraph") {
		return []string{"the bridge offers no connection graph, so the publishers and subscribers of " + topic + " are not checked"}
	}
	publishers, subscribers, known := conn.Nodes(topic)
	if !known {
		return nil
	}
	if others := withoutBridge(publishers); len(others) > 0 {
		warnings = append(warnings, fmt.Sprintf("another node publishes on %s and bypasses the rules: %s", topic, strings.Join(others, ", ")))
	}
	if len(withoutBridge(subscribers)) == 0 {
		warnings = append(warnings, "no node subscribes to "+topic+"; remap the base's velocity topic to it")
	}
	return warnings
}

func withoutBridge(nodes []string) []string {
	others := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return strings.Contains(node, "foxglove") })
	sorting.Sort(others)
	return others
}
