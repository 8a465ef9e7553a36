package lockstep

import "time"

// firstStepWait is how long a paced world waits for a step after the first subscription.
// A controller that sends none by then is taken to be waiting for notifications.
const firstStepWait = 500 * time.Millisecond

// eventLoop holds the reasons to start a paced world without a step message.
type eventLoop struct {
	acted        bool             // the controller has commanded or published outside a step
	firstStepDue <-chan time.Time // nil until it has subscribed
}

// isEventLoop reports whether the controller of a paced run has connected, but sent no step so far.
func (c *Controller) isEventLoop() bool {
	return c.config.Pace != nil && c.welcomed && c.stepper == nil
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
		return nil
	}
}
