package callboard

import (
	"context"
	"iter"
	"time"

	"callboard/subscribe/protocol"
)

// Wait says what [Client.WaitUntil] and [Client.Watch] wait for. Only Condition is required.
type Wait struct {
	// Condition is an expression, such as "laser.front < 0.5".
	Condition string
	// Robot is one robot's name or a pattern, and Robots several. Set at most one of them. Default: all robots.
	Robot  string
	Robots []string
	// Timeout counts the robot's time, and real time while the robot has none. Default: no limit.
	// One below a microsecond allows no waiting at all.
	Timeout time.Duration
	// AllowBlind only logs a robot for which the condition is blind, even if the call names it or
	// the program drives it.
	AllowBlind bool

	// The other fields are the options of a [Subscription].

	Devices     []string          // such as "laser:0"; default all
	Trigger     string            // "every" (the default), "rising" or "change"
	MinInterval float64           // seconds between a robot's matches
	For         float64           // seconds for which the condition must hold
	Select      map[string]string // names to expressions, whose values replace the reading
	Keep        string            // "all" (the default), or "latest" to skip old matches
	Messages    bool              // asks for Player's messages instead of the reading
	Initial     bool              // also tests the latest readings, as WaitUntil always does
}

func (w Wait) request() (protocol.Wait, error) {
	request := protocol.Wait{
		Condition: w.Condition, Robots: w.Robots, Devices: w.Devices, Trigger: w.Trigger, MinInterval: w.MinInterval, For: w.For,
		Select: w.Select, Keep: w.Keep, Messages: w.Messages, Initial: w.Initial, AllowBlind: w.AllowBlind,
	}
	if w.Condition == "" {
		return request, badOption("wait: Condition is empty; expected an expression")
	}
	if w.Robot != "" && len(w.Robots) > 0 {
		return request, badOption("wait: both Robot and Robots are set; expected only one")
	}
	if w.Robot != "" {
		request.Robots = []string{w.Robot}
	}
	if w.Timeout != 0 {
		request.Timeout = new(w.Timeout.Truncate(time.Microsecond).Seconds())
	}
	return request, nil
}

// WaitUntil returns the first match of a condition, at once if it already holds:
//
//	_, err := c.WaitUntil(ctx, callboard.Wait{Condition: "laser.front < 0.5", Robot: "r0", Timeout: 30 * time.Second})
//
// It never hides a fault, but fails with an [*Error] that has one of these codes:
//
//	blind        the condition lacks an input of a robot that the call names or the program drives
//	interrupted  the program's velocity for one of the call's robots has ended early
//	lost         a match may be missing
//	timeout      no match came within the Timeout
//	ended        the run of "callboard run" is over
//
// It continues across a reconnect or a move, and may be called from Config.Handle.
func (c *Client) WaitUntil(ctx context.Context, w Wait) (Notification, error) {
	request, err := w.request()
	if err != nil {
		return Notification{}, err
	}
	request.Once = true
	for match, err := range c.matches(ctx, request) {
		return match, err
	}
	return Notification{}, &Error{Code: protocol.CodeTimeout, Message: "the wait ended without a match"}
}

// Watch yields each match of a condition, until the loop is left, the Timeout has passed or the run
// is over. An error is the last item, and has the codes of [Client.WaitUntil].
//
//	for match, err := range c.Watch(ctx, callboard.Wait{Condition: "sonar.min < 0.4", Trigger: "rising"}) {
//		if err != nil {
//			return err
//		}
//		fmt.Println(match.Robot)
//	}
func (c *Client) Watch(ctx context.Context, w Wait) iter.Seq2[Notification, error] {
	request, err := w.request()
	if err != nil {
		return func(yield func(Notification, error) bool) { yield(Notification{}, err) }
	}
	return c.matches(ctx, request)
}

// Sleep waits for that much of a robot's time, so it follows a simulation's speed and pauses. An empty
// robot means all robots. It fails with "interrupted" or "ended", as [Client.WaitUntil] does.
func (c *Client) Sleep(ctx context.Context, robot string, duration time.Duration) error {
	request := protocol.Wait{Timeout: new(duration.Seconds())}
	if robot != "" {
		request.Robots = []string{robot}
	}
	for _, err := range c.matches(ctx, request) {
		return err
	}
	return nil
}
