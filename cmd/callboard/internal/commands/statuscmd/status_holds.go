package statuscmd

import (
	"slices"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/subscribe/protocol"
)

// holdTable shows each hold of the held robots.
func holdTable(robots []node.Robot) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ROBOT", "STATE", "BY", "SINCE", "STOP", "STORED", "AGE", "TOKEN", "PATTERN", "REASON"}}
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
			holder := cmdutil.Dash(e.By)
			if e.Rule != "" {
				holder = "rule " + e.Rule
			}
			since := time.Unix(int64(e.Since), 0).Format(time.RFC3339)
			t.Add(r.Robot.Robot, state, holder, since, stop, stored, e.Age(cmdclient.UnixNow()).String(), cmdutil.Dash(e.Token), cmdutil.Dash(e.Pattern), cmdutil.Dash(e.Reason))
		}
	}
	t.Sort()
	return t
}

// holdsOf returns the holds of a held robot. The protocol does not require Hold.All.
func holdsOf(r node.Robot) []protocol.HoldEntry {
	if r.Hold.All != nil {
		return *r.Hold.All
	}
	return []protocol.HoldEntry{{By: r.Hold.By, Rule: r.Hold.Rule, Since: r.Hold.Since}}
}

// standingTable shows the holds on patterns that any broker knows.
func standingTable(brokers []node.Broker) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"PATTERN", "BY", "AGE", "TOKEN", "REASON"}}
	var shown []protocol.HoldEntry
	for _, b := range brokers {
		for _, e := range b.Standing {
			if !slices.Contains(shown, e) {
				shown = append(shown, e)
				t.Add(e.Pattern, cmdutil.Dash(e.By), e.Age(cmdclient.UnixNow()).String(), cmdutil.Dash(e.Token), cmdutil.Dash(e.Reason))
			}
		}
	}
	return t
}

// pauseTable shows the goals that wait for the end of a limit.
func pauseTable(robots []node.Robot) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ROBOT", "SENDER", "RULES"}}
	for _, r := range robots {
		if d := r.Driver; d != nil && d.PausedBy != nil {
			t.Add(r.Robot.Robot, cmdutil.Dash(d.Name), strings.Join(*d.PausedBy, ","))
		}
	}
	t.Sort()
	return t
}
