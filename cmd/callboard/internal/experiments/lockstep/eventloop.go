package lockstep

import (
	"fmt"
	"time"
)

// firstStepWait is how long a paced world waits for a step after the first subscription.
// A controller that sends none by then is taken to be waiting for notifications.
const firstStepWait = 500 * time.Millisecond

// eventLoop holds the reasons to start a paced world without a step message.
type eventLoop struct {
	acted        bool             // the controller has commanded or published outside a step
	firstStepDue <-chan time.Time // nil until it has subscribed

	warning string // about a controller that may not have done its work
}

// isEventLoop reports whether the controller of a paced run has connected, but sent no step so far.
func (c *Controller) isEventLoop() bool {
	return c.config.Pace != nil && c.welcomed && c.stepper == nil
}

// hasBegun reports whether the controller has done anything that starts the clock.
func (e *eventLoop) hasBegun() bool { return e.acted || e.firstStepDue != nil }

// noteFirstStep precedes the first step message. Until then, the controller could be taken for an event loop.
func (c *Controller) noteFirstStep() {
	if c.stepped.Time > 0 {
		c.eventLoop.warning = fmt.Sprintf("the world ran for %.13g s before the controller's first step; subscribe and command only when it is ready to step", c.stepped.Time)
	}
}

// expectFirstStep follows a subscription.
func (c *Controller) expectFirstStep() {
	if c.isEventLoop() && c.eventLoop.firstStepDue == nil {
		c.eventLoop.firstStepDue = time.After(firstStepWait)
	}
}

// endEventLoop is Await after the last step. An event loop cannot know that the run is over,
// so Close ends it.
func (c *Controller) endEventLoop() error {
	select {
	case <-c.process.exited:
		return c.exited()
	default:
	}
	switch {
	case len(c.clients) == 0:
		c.eventLoop.warning = "the controller was still running at the end, but was no longer connected"
	case !c.eventLoop.acted:
		c.eventLoop.warning = "the controller was ended with the run before it had stepped, commanded or published"
	}
	return nil
}
