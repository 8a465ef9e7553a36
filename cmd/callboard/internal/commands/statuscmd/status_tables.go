package statuscmd

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// brokerTable lists the brokers; of one that did not answer little is known.
func brokerTable(brokers []node.Broker) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ID", "URL", "ROBOTS", "UP", "CLIENTS", "ATTACHED", "SUBSCRIPTIONS", "ROUTES", "WAITING", "LOST", "MEMORY", "DISK", "LINKS", "NOTE"}, Right: cmdutil.Numbers(2, 3, 4, 5, 6, 7, 8, 9, 10, 11),
		Spare: []int{7, 11, 5, 10, 12, 3, 6, 1}}
	for _, b := range brokers {
		linked := cmdutil.Dash(strings.Join(b.Links, ","))
		if b.Source == "" {
			t.Add(b.ID, cmdutil.Dash(b.URL), "-", "-", "-", "-", "-", "-", "-", "-", "-", "-", linked, cmp.Or(b.Error, "does not answer"))
			continue
		}
		var notes []string
		if b.Here {
			notes = append(notes, "here")
		}
		if b.Registry == b.ID && len(b.Neighbours) > 0 {
			notes = append(notes, "registry")
		}
		if b.GaveWay > 0 {
			notes = append(notes, "inboxes gave way")
		}
		if p := b.Proximity; p != nil && p.Late > 0 {
			notes = append(notes, phrase.Plural(int(p.Late), "late pose")+" (last: "+p.LastLate+")")
		}
		if p := b.Proximity; p != nil && len(p.Adrift) > 0 {
			notes = append(notes, phrase.Plural(len(p.Adrift), "clock")+" adrift (first: "+p.Adrift[0]+")")
		}
		t.Add(b.ID, b.URL, strconv.Itoa(b.Robots), strconv.Itoa(b.Up), strconv.Itoa(b.Clients), strconv.Itoa(b.Attached),
			strconv.Itoa(b.Subscriptions), strconv.Itoa(b.RouteCount), strconv.Itoa(b.Waiting), strconv.FormatUint(b.Lost, 10), share(b.Memory, b.MemoryLimit), share(b.Disk, b.DiskLimit), linked, cmdutil.Dash(strings.Join(notes, ",")))
	}
	t.Sort()
	return t
}

// multicast says whether a neighbour gets what others want, too, by multicast: since
// when, or why not.
func multicast(now time.Time, s *node.Segment) string {
	switch {
	case s == nil:
		return "-"
	case s.Multicast:
		return "for " + ago(now, s.Since)
	}
	return "no: " + s.Why
}

// sendings words what a link costs; a dash if it was given no cost.
func sendings(cost float64) string {
	if cost == 0 {
		return "-"
	}
	return strconv.FormatFloat(cost, 'f', -1, 64)
}

// linkTable lists each link once, as the first broker that tells of it sees it.
func linkTable(brokers []node.Broker, now time.Time) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"LINK", "STATE", "FOR", "SENT", "RECEIVED", "WAITING", "COMPRESSED", "COST", "MULTICAST", "PROBLEM"}, Right: cmdutil.Numbers(2, 3, 4, 5, 7), Spare: []int{6, 5}}
	seen := map[[2]string]bool{}
	waitingFor := map[[2]string]int{} // bytes, by sender and receiver
	for _, b := range brokers {
		for _, n := range b.Neighbours {
			waitingFor[[2]string{b.ID, n.ID}] = n.Waiting
		}
	}
	for _, b := range brokers {
		for _, n := range b.Neighbours {
			if seen[[2]string{n.ID, b.ID}] {
				continue
			}
			seen[[2]string{b.ID, n.ID}] = true
			state := "down"
			if n.Up {
				state = "up"
			}
			waiting := n.Waiting + waitingFor[[2]string{n.ID, b.ID}]
			t.Add(b.ID+"-"+n.ID, state, ago(now, n.Since), cmdutil.Size(n.Sent), cmdutil.Size(n.Received), cmdutil.Size(uint64(waiting)), strconv.FormatBool(n.Compressed), sendings(n.Cost), multicast(now, n.Segment), cmdutil.Dash(n.Problem))
		}
	}
	t.Sort()
	return t
}

// queueTable lists the queues of tasks, each at the broker where it lives.
func queueTable(brokers []node.Broker) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"QUEUE", "BROKER", "KIND", "WAITING", "OLDEST", "IN_HAND", "SERVERS", "AWAY", "ACCEPTED", "ENDED", "RATE"}, Right: cmdutil.Numbers(3, 4, 5, 6, 7, 8, 9, 10), Spare: []int{9, 8, 7, 2}}
	for _, b := range brokers {
		for _, q := range b.Queues {
			kind, oldest := "passing", "-"
			if q.Declared {
				kind = "declared"
			}
			if q.Waiting > 0 {
				oldest = strconv.FormatFloat(q.Oldest, 'f', 1, 64) + "s"
			}
			t.Add(q.Name, b.ID, kind, strconv.Itoa(q.Waiting), oldest, strconv.Itoa(q.InHand), strconv.Itoa(q.Servers), strconv.Itoa(q.Away),
				strconv.FormatUint(q.Accepted, 10), strconv.FormatUint(q.Ended, 10), strconv.FormatFloat(q.Rate, 'f', 1, 64)+"/s")
		}
	}
	t.Sort()
	return t
}

// share words how much of a limit is used; a dash if it is not told.
func share(used, limit int64) string {
	if limit == 0 {
		return "-"
	}
	return cmdutil.Size(uint64(max(used, 0))) + "/" + cmdutil.Size(uint64(max(limit, 0)))
}

// routeTable lists the way of each client's notifications of each source, put
// together of what the brokers on it tell.
func routeTable(brokers []node.Broker) cmdutil.Table {
	type key struct{ client, source string }
	type step struct{ from, at, down string }
	steps := map[key][]step{}
	acknowledged := map[key]uint64{}
	for _, b := range brokers {
		for _, r := range b.Routes {
			k := key{r.Client, r.Source}
			steps[k] = append(steps[k], step{r.From, b.ID, r.Down})
			acknowledged[k] = max(acknowledged[k], r.Num)
		}
	}
	t := cmdutil.Table{Headings: []string{"CLIENT", "SOURCE", "ACKNOWLEDGED", "PATH"}, Right: cmdutil.Numbers(2)}
	for k, all := range steps {
		path := []string{all[0].from}
		for range all {
			i := slices.IndexFunc(all, func(s step) bool { return s.at == path[len(path)-1] })
			if i < 0 {
				path = append(path, "…") // it is being made, or lost
				break
			}
			if all[i].down == all[i].at {
				break
			}
			path = append(path, all[i].down)
		}
		t.Add(cmdutil.Dash(k.client), k.source, strconv.FormatUint(acknowledged[k], 10), strings.Join(path, "→"))
	}
	t.Sort()
	return t
}

// unlistedRouteTable lists the brokers that have more routes than they list.
func unlistedRouteTable(brokers []node.Broker) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"BROKER", "ROUTES", "LISTED"}, Right: cmdutil.Numbers(1, 2)}
	for _, b := range brokers {
		if b.RouteCount > len(b.Routes) {
			t.Add(b.ID, strconv.Itoa(b.RouteCount), strconv.Itoa(len(b.Routes)))
		}
	}
	t.Sort()
	return t
}

// listRobotDevices names each device once. A silent one may also be opening, because it is reopened.
func listRobotDevices(r node.Robot, now time.Time) string {
	opening := map[string]string{}
	for _, o := range r.Opening {
		opening[o.Device] = " (opening for " + ago(now, o.Since) + ")"
	}
	var devices []string
	for _, d := range r.Devices {
		name := d.Interface + ":" + strconv.Itoa(d.Index)
		state := opening[name]
		delete(opening, name)
		if d.GatewayIndex != nil && *d.GatewayIndex != d.Index {
			name += " (gateway " + strconv.Itoa(*d.GatewayIndex) + ")"
		}
		if d.Silent > 0 {
			state = " (silent for " + ago(now, d.Silent) + ")"
		}
		devices = append(devices, name+state)
	}
	for _, o := range r.Opening {
		if state, isUnlisted := opening[o.Device]; isUnlisted {
			devices = append(devices, o.Device+state)
		}
	}
	return strings.Join(devices, " ")
}

func robotTable(robots []node.Robot, now time.Time) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ROBOT", "STATE", "FOR", "BROKER", "PLAYER", "GATEWAY", "WORLD", "READINGS", "MATCHED", "LOST", "DEVICES"}, Right: cmdutil.Numbers(2, 7, 8, 9),
		Spare: []int{6, 5, 8, 4}}
	shared := map[string]int{} // robots on a port
	for _, r := range robots {
		shared[r.Broker+" "+r.Gateway]++
	}
	for _, r := range robots {
		about := listRobotDevices(r, now)
		gateway := cmdutil.Dash(r.Gateway)
		if r.Gateway != "" && shared[r.Broker+" "+r.Gateway] > 1 {
			gateway += " index " + strconv.Itoa(r.Number)
		}
		state := r.State
		switch {
		case r.Refused:
			state, about = "refused", r.Error
		case r.Warning != "":
			about += " (" + r.Warning + ")"
		case r.State == protocol.RobotAway && r.Error != "" && len(r.Opening) == 0:
			about = r.Error
		}
		if r.ClockWarning != "" {
			about += " (" + r.ClockWarning + ")"
		}
		if r.Paused && state == protocol.RobotUp {
			state = "paused"
		}
		if r.Published {
			r.Player = "published"
		}
		t.Add(r.Robot.Robot, state, ago(now, r.Since), cmdutil.Dash(r.Broker), cmdutil.Dash(r.Player), gateway, cmdutil.Dash(r.World),
			strconv.FormatUint(r.Readings, 10), strconv.FormatUint(r.Matched, 10), strconv.FormatUint(r.Lost, 10), cmdutil.Dash(about))
	}
	t.Sort()
	return t
}

// poseTable lists the robots by the source of their pose.
func poseTable(robots []node.Robot) cmdutil.Table {
	names := map[string][]string{}
	for _, r := range robots {
		if r.PoseSource != "" {
			names[r.PoseSource] = append(names[r.PoseSource], r.Robot.Robot)
		}
	}
	t := cmdutil.Table{Headings: []string{"SOURCE", "FRAME", "ROBOTS"}}
	for source, list := range names {
		frame := "world"
		if source == player.SourceOdometry.String() {
			frame = "odometry only"
		}
		sorting.SortFunc(list, phrase.Compare)
		t.Add(source, frame, strings.Join(list, " "))
	}
	t.Sort()
	return t
}

// clientAway is the state of a client that is not attached.
const clientAway = "away"

// clientName tells a client from others.
type clientName struct{ name, broker, remote string }

// clientTotals is what a client has at its broker.
type clientTotals struct {
	attached               bool
	subscriptions, sources int
	waiting                int
	last, num              uint64  // notifications that it was given, and that it has acknowledged
	lost                   *uint64 // nil: its broker does not say
}

// behind is how many notifications the client has not acknowledged.
func (c *clientTotals) behind() uint64 { return c.last - min(c.num, c.last) }

// state words whether the client is attached.
func (c *clientTotals) state() string {
	if c.attached {
		return "attached"
	}
	return clientAway
}

// listedSessions is the length from which a broker's list of sessions may omit subscribers.
const listedSessions = 1000

// clientsOf returns the clients that have subscriptions or a name.
func clientsOf(brokers []node.Broker, subscriptions []node.Subscription) map[clientName]*clientTotals {
	clients := map[clientName]*clientTotals{}
	take := func(k clientName, attached bool, sequences []node.Sequence) *clientTotals {
		c := &clientTotals{attached: attached, sources: len(sequences)}
		clients[k] = c
		for _, q := range sequences { // one for all of a client's subscriptions
			c.last += q.Last
			c.num += q.Num
			c.waiting += q.Waiting
		}
		return c
	}
	told := map[string]bool{} // brokers whose sessions are all known
	for _, b := range brokers {
		told[b.ID] = len(b.Sessions) > 0 && len(b.Sessions) < listedSessions
		for _, s := range b.Sessions {
			if s.Subscriptions > 0 || s.Client != "" {
				c := take(clientName{s.Client, b.ID, s.Remote}, s.Attached, s.Sequences)
				c.subscriptions, c.lost = s.Subscriptions, s.Lost
			}
		}
	}
	listed := maps.Clone(clients)
	for _, s := range subscriptions {
		k := clientName{s.Client, s.Broker, s.Remote}
		if told[s.Broker] || listed[k] != nil {
			continue
		}
		if clients[k] == nil {
			take(k, s.Attached, s.Sequence)
		}
		clients[k].subscriptions++
	}
	return clients
}

// clientTable lists the clients, and where they are.
func clientTable(clients map[clientName]*clientTotals) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"CLIENT", "BROKER", "STATE", "ADDRESS", "SUBSCRIPTIONS", "SOURCES", "NOTIFICATIONS", "UNACKNOWLEDGED", "WAITING", "LOST"}, Right: cmdutil.Numbers(4, 5, 6, 7, 8, 9),
		Spare: []int{3, 5, 6, 7}}
	for k, c := range clients {
		lost := "-"
		if c.lost != nil {
			lost = strconv.FormatUint(*c.lost, 10)
		}
		t.Add(cmdutil.Dash(k.name), cmdutil.Dash(k.broker), c.state(), cmdutil.Dash(k.remote), strconv.Itoa(c.subscriptions), strconv.Itoa(c.sources),
			strconv.FormatUint(c.last, 10), strconv.FormatUint(c.behind(), 10), strconv.Itoa(c.waiting), lost)
	}
	t.Sort()
	return t
}

func subscriptionTable(n network) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"CLIENT", "ID", "ROBOTS", "COVERS", "OPTIONS", "CONDITION"}, Right: cmdutil.Numbers(3), Spare: []int{4}}
	for _, s := range n.subscriptions {
		robots := "*"
		if len(s.Robots) > 0 {
			robots = strings.Join(s.Robots, ",")
		}
		t.Add(cmdutil.Dash(s.Client), s.ID, robots, strconv.Itoa(n.covers(s)), cmdutil.Dash(options(s)), s.Condition)
	}
	t.Sort()
	return t
}

// options lists what of a subscription is not as by default.
func options(s node.Subscription) string {
	var parts []string
	if len(s.Devices) > 0 {
		parts = append(parts, "devices="+strings.Join(s.Devices, ","))
	}
	if s.Trigger != "" && s.Trigger != protocol.TriggerEvery {
		parts = append(parts, s.Trigger)
	}
	if s.Initial {
		parts = append(parts, "initial")
	}
	if s.MinInterval > 0 {
		parts = append(parts, "min_interval="+phrase.Number(s.MinInterval))
	}
	if s.For > 0 {
		parts = append(parts, "for="+phrase.Number(s.For))
	}
	if len(s.Select) > 0 {
		parts = append(parts, "select="+strconv.Itoa(len(s.Select)))
	}
	if s.Keep == protocol.KeepLatest {
		parts = append(parts, "latest")
	}
	if s.Failed {
		parts = append(parts, "failed")
	}
	return strings.Join(parts, ",")
}

// ago words the time since a Unix time in s.
func ago(now time.Time, since float64) string {
	if since <= 0 {
		return "-"
	}
	d := now.Sub(time.Unix(0, int64(since*1e9)))
	switch d = max(d, 0); {
	case d < time.Minute:
		return strconv.Itoa(int(d.Seconds())) + "s"
	case d < time.Hour:
		return strconv.Itoa(int(d.Minutes())) + "m"
	case d < 48*time.Hour:
		return strconv.Itoa(int(d.Hours())) + "h"
	}
	return strconv.Itoa(int(d.Hours()/24)) + "d"
}
