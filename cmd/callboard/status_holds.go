package main

import (
	"strings"
	"time"

	"callboard/bridge/node"
)

// holdTable shows the held robots.
func holdTable(robots []node.Robot) table {
	t := table{headings: []string{"ROBOT", "STATE", "BY", "SINCE", "STOP", "STORED"}}
	for _, r := range robots {
		hold := r.Hold
		if hold == nil {
			continue
		}
		state := "held"
		if hold.Taken {
			state = "taken"
		}
		holder := dash(hold.By)
		if hold.Rule != "" {
			holder = "rule " + hold.Rule
		}
		stop := "unconfirmed"
		if hold.Confirmed {
			stop = "confirmed"
		}
		stored := "yes"
		if hold.Unstored != "" {
			stored = "no: " + hold.Unstored
		}
		t.add(r.Robot.Robot, state, holder, time.Unix(int64(hold.Since), 0).Format(time.RFC3339), stop, stored)
	}
	t.sort()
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
