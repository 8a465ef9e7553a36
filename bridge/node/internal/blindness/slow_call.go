package blindness

import (
	"sync"
	"time"
)

// callPatience is short enough not to lengthen the pause after a review.
const callPatience = blindEvery / 4

// slowCall is a question to parts of the broker that may be busy. Reports must not wait for its answer,
// because they say that the broker is behind. The zero value has no question in flight.
type slowCall struct {
	answer chan func()
}

func (c *slowCall) isInFlight() bool { return c.answer != nil }

// try starts ask, unless a question is in flight, and waits up to callPatience for it. Once ask has returned, this or a later
// call applies the answer and returns true. With mustAnswer, it starts a new question in any case, and waits for the answer.
func (c *slowCall) try(running *sync.WaitGroup, mustAnswer bool, ask func() (apply func())) bool {
	if mustAnswer || !c.isInFlight() {
		answer := make(chan func(), 1)
		running.Go(func() { answer <- ask() })
		c.answer = answer
	} else if len(c.answer) == 0 {
		return false
	}
	var timeout <-chan time.Time
	if !mustAnswer {
		timeout = time.After(callPatience)
	}
	select {
	case apply := <-c.answer:
		c.answer = nil
		apply()
		return true
	case <-timeout:
		return false
	}
}
