// Package rosrobot declares what a broker asks about a ROS robot, beside the readings that
// its Player server sends. The extension roslive answers.
package rosrobot

import (
	"time"

	"callboard/player"
)

// Source is the connection to a ROS bridge. roslive.Source implements and documents it.
type Source interface {
	Ping(robot string, done func(RoundTrip))
	LatestRoundTrip(robot string) RoundTrip
	Sensors(robot string) []player.Addr
	Forget(robot string, isChosen func(name string) bool) (dropped, warnings []string, restarts bool)
	Identities() (byRobot map[string]string, simulated bool)
	LastingIdentity(robot string) string
	ShareTopics(robot string, names []string)
}

// RoundTrip is a measurement of the link to a bridge.
type RoundTrip struct {
	Ended time.Time
	// Duration is that of a ping, as if it had waited in the bridge's queue of messages.
	// All that the bridge had received that long before Ended has arrived.
	Duration time.Duration
	Quickest time.Duration // of the connection's pings
	// Simulated says that the robot's stamps are simulated, so they may run slowly or stand still.
	Simulated bool
	// RelaysClock says that the robot's Player server has that simulation's clock. Otherwise it only follows the stamps.
	RelaysClock bool
	// BridgeClock is a Unix time in s that the bridge's clock showed during Duration. It is NaN before a sensor's first message.
	BridgeClock float64
}

// Report describes what a bridge offers for one robot.
type Report struct {
	Namespace string        `json:"namespace,omitempty"`
	Topics    []TopicReport `json:"topics,omitempty"`
	Warnings  []string      `json:"warnings,omitempty"`
}

// TopicReport says what becomes of a topic. Conditions can name any of them with topic().
type TopicReport struct {
	Topic  string `json:"topic"`
	Type   string `json:"type"`
	Use    string `json:"use"`              // "readings", "transforms", "pose", "input", "output" or "skipped"
	Device string `json:"device,omitempty"` // of its readings, such as "laser:0"
	Frame  string `json:"frame,omitempty"`  // of Device, if the topic has a report for each of several
	Reason string `json:"reason,omitempty"` // why it is skipped
}
