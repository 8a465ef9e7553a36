package main

import (
	"slices"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/subscribe/protocol"
)

// holdTable shows each hold of the held robots.
func holdTable(robots []node.Robot) table {
	t := table{headings: []string{"ROBOT", "STATE", "BY", "SINCE", "STOP", "STORED", "AGE", "TOKEN", "PATTERN", "REASON"}}
	for _, r := range robots {
		hold := r.Hold
		if hold == nil {
			continue
		}
		state := "held"
		if hold.Taken {
			state = "taken"
		}
		stop := "unconfirmed"
		if hold.Confirmed {
			stop = "confirmed"
		}
		stored := "yes"
		if hold.Unstored != "" {
			stored = "no: " + hold.Unstored
		}
		for _, e := range holdsOf(r) {
			holder := dash(e.By)
			if e.Rule != "" {
				holder = "rule " + e.Rule
			}
			since := time.Unix(int64(e.Since), 0).Format(time.RFC3339)
			t.add(r.Robot.Robot, state, holder, since, stop, stored, e.Age(unixNow()).String(), dash(e.Token), dash(e.Pattern), dash(e.Reason))
		}
	}
	t.sort()
	return t
}

// holdsOf returns the holds of a held robot. An older broker lists only one.
func holdsOf(r node.Robot) []protocol.HoldEntry {
	if r.Hold.All != nil {
		return *r.Hold.All
	}
	return []protocol.HoldEntry{{By: r.Hold.By, Rule: r.Hold.Rule, Since: r.Hold.Since}}
}

// standingTable shows the holds on patterns that any broker knows.
func standingTable(brokers []node.Broker) table {
	t := table{headings: []string{"PATTERN", "BY", "AGE", "TOKEN", "REASON"}}
	var shown []protocol.HoldEntry
	for _, b := range brokers {
		for _, e := range b.Standing {
			if !slices.Contains(shown, e) {
				shown = append(shown, e)
				t.add(e.Pattern, dash(e.By), e.Age(unixNow()).String(), dash(e.Token), dash(e.Reason))
			}
		}
	}
	return t
}

// pauseTable shows the goals that wait for the end of a limit.
func pauseTable(robots []node.Robot) table {
	t := table{headings: []string{"ROBOT", "SENDER", "RULES"}}
	for _, r := range robots {
		if d := r.Driver; d != nil && d.PausedBy != nil {
			t.add(r.Robot.Robot, dash(d.Name), strings.Join(*d.PausedBy, ","))
		}
	}
	t.sort()
	return t
}
