package pilot

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/drive/motion"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// command says how a named command becomes one Player message. Lengths are m
// and m/s, angles rad and rad/s.
type command struct {
	name     string
	aliases  []string
	args     string // for error messages
	interf   player.Interface
	least    int // arguments
	most     int
	request  bool                      // answered by Player; else it is sent and that is all
	places   bool                      // sets the true pose or the odometry, which outdates the correction
	property bool                      // of a simulation, which may not have it
	valid    func(args []float64) bool // nil: all numbers are
	build    func(robot string, args []float64) (subtype uint8, body, answer any)
	result   func(answer any) any
}

// table lists the commands in the order of messages.
var table = append([]command{
	{
		name: "velocity", args: "VX [VY [VYAW [FOR]]] in m/s, rad/s and s", interf: player.InterfacePosition2D, least: 1, most: 4,
		build: func(_ string, a []float64) (uint8, any, any) {
			v := iface.Pose2D{Px: a[0], Py: at(a, 1), Pa: at(a, 2)}
			return iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: v, State: 1}, nil
		},
	},
	extendCommand,
	{
		name: "stop", args: "no arguments", interf: player.InterfacePosition2D,
		build: func(string, []float64) (uint8, any, any) {
			return iface.CmdPosition2DVel, &iface.Position2DCmdVel{State: 1}, nil
		},
	},
	{name: protocol.CommandHold, args: "no arguments; stops the robot until release", interf: player.InterfacePosition2D},
	{name: protocol.CommandTake, args: "no arguments; a hold that lets this connection drive", interf: player.InterfacePosition2D},
	{name: protocol.CommandRelease, args: "no arguments", interf: player.InterfacePosition2D},
	{
		name: "goto", args: "X Y YAW in m and rad, in the odometry frame", interf: player.InterfacePosition2D, least: 3, most: 3,
		build: func(_ string, a []float64) (uint8, any, any) {
			return iface.CmdPosition2DPos, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: a[0], Py: a[1], Pa: a[2]}, State: 1}, nil
		},
	},
	{
		name: "goal", args: "X Y YAW in m and rad, for a path planner", interf: player.InterfacePlanner, least: 3, most: 3,
		build: func(_ string, a []float64) (uint8, any, any) {
			return iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: a[0], Py: a[1], Pa: a[2]}}, nil
		},
	},
	{
		name: "localize", args: "X Y YAW [VXX VYY VAA] in m, rad and their squares, for a localizer", interf: player.InterfaceLocalize, least: 3, most: 6, request: true,
		build: func(_ string, a []float64) (uint8, any, any) {
			set := &iface.LocalizeSetPose{Mean: iface.Pose2D{Px: a[0], Py: a[1], Pa: a[2]}, Cov: [6]float64{0.25, 0.25, 0.07}}
			for i := range set.Cov {
				if i+3 < len(a) {
					set.Cov[i] = a[i+3]
				}
			}
			return iface.ReqLocalizeSetPose, set, nil
		},
	},
	{
		name: "motor_power", aliases: []string{"power", "motors"}, args: "on or off", interf: player.InterfacePosition2D, least: 1, most: 1, request: true,
		build: func(_ string, a []float64) (uint8, any, any) {
			return iface.ReqPosition2DMotorPower, &iface.Position2DPowerConfig{State: uint8(a[0])}, nil
		},
	},
	{
		name: "set_odometry", places: true, aliases: []string{"odometry"}, args: "X Y YAW in m and rad", interf: player.InterfacePosition2D, least: 3, most: 3, request: true,
		build: func(_ string, a []float64) (uint8, any, any) {
			return iface.ReqPosition2DSetOdom, &iface.Position2DSetOdomReq{Pose: iface.Pose2D{Px: a[0], Py: a[1], Pa: a[2]}}, nil
		},
	},
	{
		name: "reset_odometry", places: true, args: "no arguments", interf: player.InterfacePosition2D, request: true,
		build: func(string, []float64) (uint8, any, any) { return iface.ReqPosition2DResetOdom, nil, nil },
	},
	{
		name: "set_pose", places: true, aliases: []string{"pose"}, args: "X Y YAW in m and rad, in a simulation", interf: player.InterfaceSimulation, least: 3, most: 3, request: true,
		build: func(robot string, a []float64) (uint8, any, any) {
			return iface.ReqSimulationSetPose2D, &iface.SimulationPose2DReq{Name: iface.CString(robot), Pose: iface.Pose2D{Px: a[0], Py: a[1], Pa: a[2]}}, nil
		},
	},
	{name: protocol.CommandReset, args: "no arguments; in a simulation, returns to the start and begins a new trial", interf: player.InterfaceSimulation},
	{
		name: "get_pose", args: "no arguments; in a simulation", interf: player.InterfaceSimulation, request: true,
		build: func(robot string, _ []float64) (uint8, any, any) {
			return iface.ReqSimulationGetPose2D, &iface.SimulationPose2DReq{Name: iface.CString(robot)}, &iface.SimulationPose2DReq{}
		},
		result: func(answer any) any {
			p := answer.(*iface.SimulationPose2DReq).Pose
			return map[string]float64{"x": p.Px, "y": p.Py, "yaw": p.Pa}
		},
	},
}, properties...)

// lasts returns how long a velocity lasts (s); 0: until another one comes.
func (c *command) lasts(args []float64) float64 {
	if c.name != "velocity" {
		return 0
	}
	return at(args, 3)
}

func at(a []float64, i int) float64 {
	if i < len(a) {
		return a[i]
	}
	return 0
}

// CommandNames lists the commands with their arguments, for help and errors.
func CommandNames() []string {
	out := make([]string, len(table))
	for i, c := range table {
		out[i] = c.name + " (" + c.args + ")"
	}
	return out
}

// ParseCommand checks a command's name and arguments, but not a robot's limits. It returns
// the command's canonical name and its arguments.
func ParseCommand(c protocol.Command) (name string, args []float64, err error) {
	known, args, err := lookup(c)
	if err != nil {
		return "", nil, err
	}
	return known.name, args, nil
}

// lookup finds the command and checks what was given with it.
func lookup(c protocol.Command) (*command, []float64, error) {
	for i := range table {
		known := &table[i]
		if known.name != c.Name && !slices.Contains(known.aliases, c.Name) {
			continue
		}
		if c.Interface != "" && c.Interface != known.interf.String() {
			return nil, nil, fail(protocol.BadMessage, "command %s is for %s, not for %s", known.name, known.interf, c.Interface)
		}
		if len(c.Args) < known.least || len(c.Args) > known.most {
			return nil, nil, fail(protocol.BadMessage, "command %s got %d arguments; expected %s", known.name, len(c.Args), known.args)
		}
		args, err := numbers(known, c.Args)
		return known, args, err
	}
	return nil, nil, fail(protocol.BadMessage, "unknown command %q; expected one of %s", c.Name, strings.Join(CommandNames(), ", "))
}

// numbers reads arguments: finite numbers, or for switches on, off, true, false.
func numbers(c *command, args []any) ([]float64, error) {
	out := make([]float64, len(args))
	for i, a := range args {
		switch v := a.(type) {
		case float64:
			out[i] = v
		case bool:
			if v {
				out[i] = 1
			}
		case string:
			if v != "on" && v != "off" {
				return nil, fail(protocol.BadMessage, "command %s: argument %d is %q; expected %s", c.name, i+1, v, c.args)
			}
			if v == "on" {
				out[i] = 1
			}
		default:
			return nil, fail(protocol.BadMessage, "command %s: argument %d is not a number; expected %s", c.name, i+1, c.args)
		}
		if math.IsNaN(out[i]) || math.IsInf(out[i], 0) {
			return nil, fail(protocol.BadMessage, "command %s: argument %d is not finite; expected %s", c.name, i+1, c.args)
		}
	}
	if c.valid != nil && !c.valid(out) {
		return nil, fail(protocol.BadMessage, "command %s got %v; expected %s", c.name, out, c.args)
	}
	if c.name == "motor_power" && out[0] != 0 && out[0] != 1 {
		return nil, fail(protocol.BadMessage, "command motor_power: argument 1 is %v; expected on or off", out[0])
	}
	if c.name == "velocity" && len(out) == 4 && !(out[3] > 0 && out[3] <= longestTTL.Seconds()) {
		return nil, fail(protocol.BadMessage, "command velocity: argument 4 is %v; expected more than 0 and at most %v s", out[3], longestTTL.Seconds())
	}
	return out, nil
}

// translate words a connection's error for the client that asked.
func translate(err error, server, robot string, c *command) error {
	var nack *client.NackError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &nack) && c.property:
		return fail(protocol.NotFound, "the simulation of the Player server %s refused %s for its model %s; usage: %s %s", server, c.name, robot, c.name, c.args)
	case errors.As(err, &nack) && c.interf == player.InterfaceSimulation:
		return fail(protocol.Unavailable, "%s: the simulation of the Player server %s refused %s; expected that it has a model named %s", robot, server, c.name, robot)
	case errors.As(err, &nack):
		return fail(protocol.Unavailable, "%s: the Player server refused %s", robot, c.name)
	case errors.As(err, new(*motion.LimitError)):
		return fail(protocol.Conflict, "%s: %s: %v", robot, c.name, err)
	case errors.Is(err, client.ErrAway):
		return fail(protocol.Unavailable, "%s: the Player server %s is not connected", robot, server)
	}
	return fail(protocol.Unavailable, "%s: %s: %v", robot, c.name, err)
}

func fail(code protocol.Code, format string, args ...any) error {
	return &protocol.Problem{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Translate words a connection's error for the sender of a command that bypasses the pilot.
func Translate(err error, server string, m protocol.Command) error {
	known, _, invalid := lookup(m)
	if invalid != nil {
		return invalid
	}
	return translate(err, server, m.Robot, known)
}
