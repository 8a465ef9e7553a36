package callboard

import (
	"cmp"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// load measures items, or bounds them.
type load struct{ count, bytes int }

func (l *load) add(it item) {
	l.count++
	l.bytes += it.bytes
}

func (l *load) remove(it item) {
	l.count--
	l.bytes -= it.bytes
}

// admits reports whether another item stays within a bound. A single item always does.
func (l *load) admits(it item, bound load) bool {
	return l.count == 0 || l.count < bound.count && l.bytes+it.bytes <= bound.bytes
}

// groupOf names the subscriptions of a notification if all have the trigger every.
// Otherwise it returns "", and the event is never evicted. mu is held.
func (c *Client) groupOf(event Event) string {
	n, is := event.(*Notification)
	if !is {
		return ""
	}
	var ids []string
	for _, m := range n.Subscriptions {
		e := c.entries[m.ID]
		if e == nil || hasState(m) || cmp.Or(e.current.Trigger, protocol.TriggerEvery) != protocol.TriggerEvery {
			return ""
		}
		ids = append(ids, m.ID)
	}
	return strings.Join(ids, "\n")
}

// victims returns the indexes of the items that have a group, in the order of eviction:
// always the oldest of the group that then holds the largest share of the bound.
func victims(items []item, bound load) (order []int) {
	shares := make([]float64, len(items)) // of an item and the later ones of its group
	held := map[string]load{}
	for i, it := range slices.Backward(items) {
		if it.group == "" {
			continue
		}
		l := held[it.group]
		l.add(it)
		held[it.group] = l
		shares[i] = max(float64(l.count)/float64(bound.count), float64(l.bytes)/float64(bound.bytes))
		order = append(order, i)
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(shares[b], shares[a]), cmp.Compare(a, b)) })
	return order
}
