package protocol

// CommandForget drops what the brokers remember of an absent robot, or of a robot's missing devices.
const CommandForget = "forget"

// ForgetResult is the result of CommandForget.
type ForgetResult struct {
	Forgotten   []Forgotten `json:"forgotten"`             // by broker
	Unreachable []string    `json:"unreachable,omitempty"` // brokers that may still remember the robot
}

// Forgotten is what one broker has dropped.
type Forgotten struct {
	Broker  string   `json:"broker"`
	Robot   bool     `json:"robot,omitempty"`   // its world no longer misses the robot
	Devices []string `json:"devices,omitempty"` // that were missing or late, such as "laser:1"

	Warnings []string `json:"warnings,omitempty"` // the consequences, such as the sensors that rules now rely on
}
