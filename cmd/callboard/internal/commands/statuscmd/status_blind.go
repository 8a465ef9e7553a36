package statuscmd

import (
	"strconv"
	"strings"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// blindTable lists why subscriptions are blind, one row for each cause.
func blindTable(subscriptions []node.Subscription) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"CLIENT", "ID", "COUNT", "ROBOTS", "CAUSE"}, Right: cmdutil.Numbers(2), Spare: []int{0}}
	for _, s := range subscriptions {
		for _, row := range blindRows(s.Blind) {
			t.Add(append([]string{cmdutil.Dash(s.Client), s.ID}, row...)...)
		}
	}
	t.Sort()
	return t
}

// blindRows returns the count, robots and message of each cause.
func blindRows(s *node.BlindSummary) (rows [][]string) {
	if s == nil {
		return nil
	}
	left := s.Robots
	for _, c := range s.Causes {
		robots := strings.Join(c.Robots, ",")
		if c.Count > len(c.Robots) {
			robots += ",…"
		}
		rows, left = append(rows, []string{strconv.Itoa(c.Count), robots, c.Message}), left-c.Count
	}
	if left > 0 {
		rows = append(rows, []string{strconv.Itoa(left), "…", "other causes"})
	}
	return rows
}
