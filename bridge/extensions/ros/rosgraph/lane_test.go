package rosgraph

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
)

type backgroundDriver struct{ *driver }

func (backgroundDriver) Background(ctx context.Context, _ string, job func(context.Context)) error {
	go job(ctx)
	return nil
}

// The robot never reports a pose, and answers commands only after the last action.
func TestCommandOrder(t *testing.T) {
	const drive, zero = "r0 velocity [1 0 0 1.5]", "r0 velocity [0 0 0]"
	for actions, want := range map[string]string{
		"map zero":                    zero,
		"map map map zero":            zero,
		"map off":                     "r0 motor_power [off]",
		"drive map":                   drive + ";r0 release []",
		"drive drive odom":            drive + ";" + drive + ";r0 goto [0 0 0]",
		"drive drive off":             drive + ";" + drive + ";r0 motor_power [off]",
		"drive zero drive zero drive": drive + ";" + zero + ";" + zero + ";" + drive, // the first zero does not wait
		"zero zero drive zero drive":  zero + ";" + zero + ";" + drive,
		"map cancel":                  "r0 cancel []",
		"drive odom cancel":           drive + ";r0 cancel []",
		"odom cancel odom":            "r0 goto [0 0 0];r0 cancel [];r0 goto [0 0 0]",
		"map foreign":                 "r0 cancel [];r0 cancel []",
		"odom odom foreign":           "r0 goto [0 0 0];r0 cancel [];r0 cancel []", // the second follows the goal in flight
		"drive drive wait":            drive,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := build(known{robots: listed(t, `[{"robot":"r0","state":"up","devices":[{"interface":"position2d"}]}]`)})
			broker, held := &positioned{}, make(chan clientapi.Answer, 10)
			m := &Member{Conn: backgroundDriver{&driver{broker: &broker.commanded, held: held}}, graph: New(Config{Broker: broker})}
			m.graph.members[m] = struct{}{}
			other := &Member{Conn: &driver{broker: &broker.commanded}, graph: m.graph}
			for action := range strings.FieldsSeq(actions) {
				var err error
				began := time.Now()
				switch action {
				case "drive":
					err = m.Drive(t.Context(), s.Robots[0], twist(1), ignored)
				case "zero":
					err = m.Drive(t.Context(), s.Robots[0], twist(0), ignored)
				case "off":
					err = motors(s.Robots[0])(t.Context(), m, nil, func(func(*messages.Encoder), error) {})
				case "cancel":
					err = m.cancelMoveBase(t.Context(), s.Robots[0], nil, ignored)
				case "foreign":
					err = other.cancelMoveBase(t.Context(), s.Robots[0], nil, ignored)
				case "wait":
					began = <-time.After(DriveTime)
				default:
					goal := messages.Message{"header": messages.Message{"frame_id": action}, "pose": messages.Message{"orientation": messages.Message{"w": 1.0}}}
					err = m.Publish(t.Context(), s.Find("/goal_pose", everything), goal, ignored)
				}
				if synctest.Wait(); err != nil || time.Since(began) > 0 {
					t.Errorf("%s: %s returned %v after %v", actions, action, err, time.Since(began))
				}
			}
			for ; len(held) > 0; synctest.Wait() {
				(<-held)(nil, nil)
			}
			if got := strings.Join(broker.took(), ";"); got != want {
				t.Errorf("%s: got %s, want %s", actions, got, want)
			}
		})
	}
}
