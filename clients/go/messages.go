package callboard

import "callboard/subscribe/protocol"

// Subscription asks for the readings that match a condition. Only ID and Condition are required.
//
//	ID           string             the program's name for it
//	Condition    string             such as "laser.min < 0.35"
//	Robots       []string           names or patterns; default all
//	Devices      []string           such as "laser:0"; default all
//	Trigger      string             "every" (the default), "rising" or "change"
//	MinInterval  float64            seconds between a robot's matches
//	For          float64            seconds for which the condition must hold
//	Select       map[string]string  names to expressions, whose values replace the reading
//	Keep         string             "all" (the default), or "latest" to skip old matches
//	Messages     bool               asks for Player's messages instead of the reading
//	Initial      bool               also tests the latest readings
type Subscription = protocol.Subscription

// Update has the ID of a [Subscription], and a pointer for each of its other fields. A nil one stays unchanged.
type Update = protocol.Update

// Subscribed answers a subscription or an update. Robots is the number of robots that it covers now,
// and Warning describes a likely mistake.
type Subscribed = protocol.Subscribed

// Command is any command for a robot. [Client.Velocity] and [Client.Stop] are shorter forms.
//
//	Robot      string   a name; velocity, stop, hold, release and reset also take a pattern
//	Name       string   one of the commands below
//	Args       []any    finite numbers, strings or booleans
//	Interface  string   of the device; default the command's own
//	Index      *int     of the device; default that of the robot's base
//	TTL        float64  seconds after which it no longer starts; default 2, or 10 with a Key
//	Key        string   a unique identifier, with which it runs at most once despite retries
//	Detach     bool     a velocity continues after the program has ended
//	Untimed    bool     a velocity's duration counts real time, as a joystick needs
//	EndsAfter  float64  seconds of the robot's time after which an untimed velocity ends
//	Reason     string   makes a hold a lock-out
//	Label      string   marks a hold, so that a release can end only that one
//
// The library sets the other fields. These are the commands and their Args, in m, rad and s:
//
//	velocity        forward [sideways [turn [duration]]]
//	extend          duration
//	stop
//	hold
//	take
//	release
//	goto            x y yaw, in the odometry frame
//	goal            x y yaw, for a planner
//	localize        x y yaw [variances of each]
//	motor_power     "on" or "off"
//	set_odometry    x y yaw
//	reset_odometry
//	forget
//
// These are for simulations:
//
//	set_pose        x y yaw
//	get_pose
//	reset
//	pause           "on" or "off"
//	step            [count]
//	speed           a factor
//	get_color
//	get_paused
//	get_speed
type Command = protocol.Command
