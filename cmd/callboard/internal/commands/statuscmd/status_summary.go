package statuscmd

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/node"
	"callboard/bridge/robots"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

const (
	summaryRows  = 8 // of each table in a summary
	summaryNames = 5 // in one of its rows
)

// summarize returns the parts of a status with the problems first, and with few rows in each.
func summarize(n network, parts []part) []part {
	summary := []part{{kind: "problem", title: "Problems", table: problemTable(n)}}
	var others []part
	for _, one := range parts {
		switch one.kind {
		case "hold", "paused": // the problems have them
		case "warning", "blind", "standing":
			summary = append(summary, one)
		default:
			others = append(others, one)
		}
	}
	for i := range others {
		if others[i].kind != "route" { // it was asked for
			others[i].most = summaryRows
		}
	}
	for i := range summary {
		summary[i].most = 2 * summaryRows
	}
	return append(summary, others...)
}

// problemTable has one row for each problem, with all brokers, links, clients or robots that have it.
func problemTable(n network) cmdutil.Table {
	var problems []string // in the order of their first occurrence
	affected := map[string][]string{}
	add := func(name string, texts ...string) {
		for _, text := range texts {
			if affected[text] == nil {
				problems = append(problems, text)
			}
			if !slices.Contains(affected[text], name) {
				affected[text] = append(affected[text], name)
			}
		}
	}
	for _, b := range n.brokers {
		if b.Source == "" {
			add(b.ID, "the broker does not answer")
		}
		if b.IsBehind() {
			add(b.ID, "the broker is behind")
		}
		if b.DiskError != "" {
			add(b.ID, diskProblem)
		}
		for _, neighbour := range b.Neighbours {
			if !neighbour.Up {
				add(min(b.ID, neighbour.ID)+"-"+max(b.ID, neighbour.ID), "the link is down")
			}
		}
		for _, skipped := range b.Skipped {
			if skipped.Ongoing {
				add(skipped.Client, "the client is skipped, because matching is behind")
			}
		}
	}
	for _, r := range n.robots {
		add(r.Robot.Robot, slices.Concat(connectionProblems(r), holdProblems(r), ruleProblems(r))...)
	}
	t := cmdutil.Table{Headings: []string{"COUNT", "WHO", "PROBLEM"}, Right: cmdutil.Numbers(0)}
	for _, text := range problems {
		t.Add(strconv.Itoa(len(affected[text])), listFirst(affected[text], summaryNames), text)
	}
	return t
}

// listFirst names the first most of some names, or all if most is 0.
func listFirst(names []string, most int) string {
	sorting.SortFunc(names, phrase.Compare)
	if most == 0 || len(names) <= most {
		return strings.Join(names, ",")
	}
	return strings.Join(names[:most], ",") + ",…"
}

func connectionProblems(r node.Robot) (problems []string) {
	switch {
	case r.Refused:
		return []string{"refused: " + r.Error}
	case r.State == protocol.RobotAway:
		return []string{"away"}
	case r.Paused:
		problems = append(problems, "its world is paused")
	}
	if r.ClockWarning != "" {
		problems = append(problems, r.ClockWarning)
	}
	if r.Warning != "" {
		problems = append(problems, r.Warning)
	}
	for _, d := range r.Devices {
		if d.Silent > 0 {
			problems = append(problems, d.Interface+":"+strconv.Itoa(d.Index)+" is silent")
		}
	}
	for _, o := range r.Opening {
		problems = append(problems, o.Device+" is not open yet")
	}
	return problems
}

func holdProblems(r node.Robot) (problems []string) {
	hold := r.Hold
	if hold == nil {
		return nil
	}
	if !hold.Confirmed {
		problems = append(problems, "held, but its stop is unconfirmed")
	}
	if hold.Unstored != "" {
		problems = append(problems, "its hold is not stored: "+hold.Unstored)
	}
	if hold.Taken {
		problems = append(problems, "taken: one client may drive it despite its hold")
	}
	for _, e := range holdsOf(r) {
		text := "held by " + cmp.Or(e.By, "a client without a name")
		if e.Rule != "" {
			text = "latched by rule " + e.Rule
		}
		if e.Reason != "" {
			text += ": " + e.Reason
		}
		problems = append(problems, text)
	}
	return problems
}

func ruleProblems(r node.Robot) (problems []string) {
	if d := r.Driver; d != nil && d.PausedBy != nil {
		problems = append(problems, "its goal is paused by rule "+strings.Join(*d.PausedBy, ", "))
	}
	for _, s := range r.Rules {
		if s.Exceeded {
			problems = append(problems, "measured above the limit of rule "+s.Name)
		}
		if s.State == robots.RuleBlind && r.State != protocol.RobotAway {
			problems = append(problems, "rule "+s.Name+" is blind: "+s.Cause)
		}
		if s.State == robots.RuleActive && s.Limiting {
			problems = append(problems, "limited by rule "+s.Name)
		}
		if s.State == robots.RuleActive && s.Expect == "never" {
			problems = append(problems, "rule "+s.Name+" is violated")
		}
	}
	return problems
}

// withListedClients returns brokers that count only the clients that a status lists. Their own counts
// include connections without a name or subscription, such as the one that asks for the status.
func withListedClients(brokers []node.Broker, clients map[clientName]*clientTotals) []node.Broker {
	brokers = slices.Clone(brokers)
	for i := range brokers {
		b := &brokers[i]
		b.Clients = 0
		b.Attached = 0
		for name, c := range clients {
			if name.broker != b.ID {
				continue
			}
			b.Clients++
			if c.attached {
				b.Attached++
			}
		}
	}
	return brokers
}
