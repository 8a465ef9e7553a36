package side

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/standby"
	"callboard/bridge/robots"
)

// holdMessage passes between the sides.
type holdMessage struct {
	Offered holdSet `json:"offered,omitzero"` // by a side that is not active
	Stored  holdSet `json:"stored,omitzero"`  // by the active side, of those offered
}

// holdCourier brings the holds that only one side has to the active side. See pair/DESIGN.md.
type holdCourier struct {
	side     *side
	unshared *unsharedHolds
	inbox    chan []byte

	// These belong to run.
	adopter extensions.Broker
	adopted map[robotHold]func() bool // by adopter, so that a repeated offer undoes no release
	logged  map[robotHold]bool
}

func newHoldCourier(s *side) (*holdCourier, error) {
	unshared, err := openUnsharedHolds(s.env.Config.Broker.Data, s.log)
	return &holdCourier{side: s, unshared: unshared, inbox: make(chan []byte, 4), logged: map[robotHold]bool{}}, err
}

// standingOrders can be offered at any time, because a book that knows of their end ignores them.
func standingOrders(l extensions.Broker) []holds.Order {
	orders := holds.Open(l.Robots().Orders()).State().Orders
	return slices.DeleteFunc(orders, func(o holds.Order) bool { return o.Ended })
}

// store stores holds and releases, and notes the new holds unless the standby has acknowledged them.
func (c *holdCourier) store(ctx context.Context, l extensions.Broker, add, remove []robots.StoredHold) error {
	made := holdSetOf(add).without(holdSetOf(l.Node().StoredHolds()))
	released := holdSetOf(remove).without(holdSetOf(add))
	err := l.Node().StoreHolds(ctx, add, remove)
	if err == nil && c.isReplicating() {
		c.unshared.change(holdSet{}, released.with(holdSetOf(add)))
		return nil
	}
	made.Orders = standingOrders(l)
	released.Orders = holds.Open(l.Robots().Orders()).State().Orders
	c.unshared.change(made, released)
	return err
}

func (c *holdCourier) isReplicating() bool {
	now, _ := c.side.pair.Status()
	return now.Active && now.Stands == standby.Both
}

// collect notes the holds that an ended life could not store.
func (c *holdCourier) collect(l extensions.Broker) {
	left := holdSetOf(l.Robots().UnstoredHolds()).without(holdSetOf(l.Node().StoredHolds()))
	left.Orders = standingOrders(l)
	c.unshared.change(left, holdSet{})
}

// resume gives a life, before it moves a robot, the holds that the other side has not taken.
func (c *holdCourier) resume(l extensions.Broker) {
	for _, hold := range c.unshared.current().Holds {
		if _, err := hold.adopt(l.Robots()); err != nil {
			c.side.log.Warn("could not restore a hold that only this side has; check the robot's holds", "robot", hold.Robot, "error", err)
		}
	}
}

// deliver does not block. Offers are repeated, so it may drop a message.
func (c *holdCourier) deliver(message []byte) {
	select {
	case c.inbox <- message:
	default:
	}
}

func (c *holdCourier) run(ctx context.Context) {
	for {
		now, changed := c.side.pair.Status()
		var retry <-chan time.Time
		if unshared := c.unshared.current(); !unshared.isEmpty() {
			retry = time.After(askEach)
			if now.Active {
				c.forgetReplicated(ctx, unshared)
			} else if now.Serves {
				c.offer(unshared)
			}
		}
		select {
		case message := <-c.inbox:
			c.receive(message)
		case <-changed:
		case <-c.unshared.changed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// activeLife returns nil unless this side is active and has read its store.
func (c *holdCourier) activeLife() extensions.Broker {
	l := c.side.env.Process.Active()
	if now, _ := c.side.pair.Status(); l == nil || !now.Active {
		return nil
	}
	select {
	case <-l.Node().Restored():
		return l
	default:
		return nil
	}
}

// forgetReplicated forgets the holds that have reached the standby with the store.
func (c *holdCourier) forgetReplicated(ctx context.Context, unshared holdSet) {
	l := c.activeLife()
	if l == nil {
		return
	}
	holds.Open(l.Robots().Orders()).Merge(holds.State{Orders: unshared.Orders})
	if !c.isReplicating() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, switchWait)
	defer cancel()
	unstored := holdSet{Holds: unshared.Holds}.without(holdSetOf(l.Node().StoredHolds()))
	err := l.Node().StoreHolds(ctx, nil, nil) // waits for all earlier batches
	if err == nil && c.isReplicating() {
		c.unshared.change(holdSet{}, unshared.without(unstored))
	}
}

func (c *holdCourier) offer(unshared holdSet) {
	for _, hold := range unshared.Holds {
		c.warnOnce(hold, "passing a hold to the active side")
	}
	c.send(holdMessage{Offered: unshared})
}

func (c *holdCourier) warnOnce(hold robotHold, message string, attributes ...any) {
	if !c.logged[hold] {
		c.logged[hold] = true
		c.side.log.With("robot", hold.Robot, "hold", hold.Detail).Warn(message, attributes...)
	}
}

func (c *holdCourier) send(message holdMessage) {
	encoded, _ := json.Marshal(message) // strings and finite numbers
	c.side.pair.SendHolds(encoded)
}

func (c *holdCourier) receive(encoded []byte) {
	var message holdMessage
	if err := json.Unmarshal(encoded, &message); err != nil {
		c.side.log.Error("invalid holds from the other side", "error", err)
		return
	}
	l := c.activeLife()
	if l == nil {
		c.unshared.change(holdSet{}, message.Stored)
		return
	}
	if stored := c.adopt(l, message.Offered); !stored.isEmpty() {
		c.send(holdMessage{Stored: stored})
	}
}

// adopt enforces the offered holds, and returns those that the other side may forget.
func (c *holdCourier) adopt(l extensions.Broker, offered holdSet) (stored holdSet) {
	if c.adopter != l {
		c.adopter = l
		c.adopted = map[robotHold]func() bool{}
	}
	holds.Open(l.Robots().Orders()).Merge(holds.State{Orders: offered.Orders})
	for _, hold := range offered.Holds {
		if c.adopted[hold] == nil {
			isStored, err := hold.adopt(l.Robots())
			if err != nil {
				c.warnOnce(hold, "cannot enforce a hold that the other side made while it was active", "error", err)
				continue
			}
			c.adopted[hold] = isStored
			c.warnOnce(hold, "enforcing a hold that the other side made while it was active")
		}
		if c.adopted[hold]() {
			stored.Holds = append(stored.Holds, hold)
		}
	}
	c.unshared.change(holdSet{Orders: offered.Orders}, holdSet{})
	stored.Orders = offered.Orders
	return stored
}
