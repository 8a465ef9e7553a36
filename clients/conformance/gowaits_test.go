//go:build linux

package conformance

import (
	"context"
	"time"

	callboard "callboard/clients/go"
)

// robotArgs are the arguments of robotCall's actions.
type robotArgs struct {
	callboard.Subscription
	Robot      string
	Expression string
	Timeout    *float64
	AllowBlind bool `json:"allow_blind"`
	Count      int
	Seconds    float64

	Forward, Turn, Sideways, Duration float64
	Detach                            bool
}

func (a robotArgs) wait() callboard.Wait {
	w := callboard.Wait{
		Condition: a.Condition, Robot: a.Robot, Robots: a.Robots, AllowBlind: a.AllowBlind, Devices: a.Devices, Trigger: a.Trigger,
		MinInterval: a.MinInterval, For: a.For, Select: a.Select, Keep: a.Keep, Messages: a.Messages, Initial: a.Initial,
	}
	if a.Timeout != nil {
		w.Timeout = max(seconds(*a.Timeout), time.Nanosecond) // 0 means none
	}
	return w
}

// robotCall reads, waits or drives.
func (d *goDriver) robotCall(c call) (any, error) {
	a := args[robotArgs](c)
	ctx := context.Background()
	if c.Do == "wait_until" || c.Do == "watch" {
		d.locked(func() { ctx = d.asked[c.Tag].ctx })
	}
	switch c.Do {
	case "read":
		if a.Select != nil {
			return d.client.ReadAll[any](ctx, a.Robot, a.Select)
		}
		return d.client.Read[any](ctx, a.Robot, a.Expression)
	case "wait_until":
		match, err := d.client.WaitUntil(ctx, a.wait())
		return describeMatch(match), err
	case "watch":
		return d.watch(ctx, a)
	case "sleep":
		return nil, d.client.Sleep(ctx, a.Robot, seconds(a.Seconds))
	case "velocity":
		return nil, d.client.Velocity(ctx, a.Robot, callboard.Velocity{
			Forward: a.Forward, Turn: a.Turn, Sideways: a.Sideways, Duration: seconds(a.Duration), Detach: a.Detach,
		})
	}
	return nil, d.client.Stop(ctx, a.Robot)
}

func (d *goDriver) watch(ctx context.Context, a robotArgs) ([]object, error) {
	matches := []object{}
	for match, err := range d.client.Watch(ctx, a.wait()) {
		if err != nil {
			return nil, err
		}
		matches = append(matches, describeMatch(match))
		if len(matches) == a.Count {
			break
		}
	}
	return matches, nil
}

func describeMatch(match callboard.Notification) object {
	return object{"robot": match.Robot, "time": match.Time, "values": match.Values()}
}
