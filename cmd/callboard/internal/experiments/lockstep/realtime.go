package lockstep

import (
	"cmp"
	"context"
	"time"
)

// serveUntilDue is Await between two steps of a paced run.
func (p *Programs) serveUntilDue(ctx context.Context) error {
	for _, g := range p.programs {
		waiting, pushed := g.count()
		if waiting > 0 || pushed || g.exited || len(g.links) == 0 {
			g.heard = p.stepped // it owes no message
		} else if p.stepped.Sub(g.heard) > p.config.Timeout+p.config.Interval {
			return g.hung(p.config.Timeout, p.now())
		}
	}
	p.flush(p.stepped)
	due := p.config.Pace.Due()
	for p.failure == nil {
		select {
		case event := <-p.events:
			event()
		case <-due:
			p.catchUp()
			return p.advance()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return cmp.Or(ctx.Err(), p.failure)
}

// serveUntilDue is Await between two steps of a paced run.
func (c *Controller) serveUntilDue(ctx context.Context) error {
	due := c.config.Pace.Due()
	exited := c.process.exited
	for {
		select {
		case call := <-c.endpoint.calls:
			c.serveCall(call)
		case <-exited:
			if err := cmp.Or(ctx.Err(), c.exited()); err != nil {
				return err
			}
			exited = nil // an event loop has finished, and the run continues
		case <-due:
			if c.stepper != nil && !c.stepping && time.Since(c.answeredAt) > c.config.Timeout {
				return c.hung()
			}
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
