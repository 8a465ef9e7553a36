package robots

import (
	"context"

	"callboard/bridge/drive/holds"
)

// Orders returns the book of holds on patterns, which the robots obey.
func (r *Robots) Orders() holds.Handle { return holds.HandleOf(&r.orders) }

// followOrders passes each change of the orders to the pilots. A new pilot reads them by itself.
func (r *Robots) followOrders(ctx context.Context) {
	var applied uint64
	for {
		version, changed := r.orders.Watch()
		if version.Orders != applied {
			applied = version.Orders
			r.applyOrders()
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (r *Robots) applyOrders() {
	for _, s := range r.now().players {
		for _, one := range s.robots {
			one.pilot.ApplyOrders()
		}
	}
}
