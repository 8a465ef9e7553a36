package listing

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/poses"
	"callboard/internal/sorting"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// What lists tell. The same objects are the replies to `list` and the bodies
// of /api/robots, /api/brokers and /api/subscriptions. A broker with
// neighbours asks all that it reaches, so that they are of the whole network.

// maxListed bounds the sessions and routes of a broker that a list tells of. Further clients
// appear in the list of subscriptions; named ones that have none are exempt from the bound.
const maxListed = 1000

// Robot is one robot: where it is read, and what of it arrived.
type Robot struct {
	robots.Robot
	Broker string `json:"broker"`
	Source string `json:"source"` // of new sequences
	// Refused says that another broker reads a robot of this name: this one's
	// readings go to nobody, and Error says whose they are.
	Refused bool   `json:"refused,omitempty"`
	Warning string `json:"warning,omitempty"` // another broker was refused the name
	// Unreachable says that Broker cannot be reached, so the registry lists the robot as away.
	Unreachable bool `json:"unreachable,omitempty"`
}

// Broker is one broker and its load.
type Broker struct {
	ID            string               `json:"id"`
	URL           string               `json:"url"`
	Source        string               `json:"source"`
	RegistryMode  string               `json:"registry_mode"` // "one" or "every"
	Registry      string               `json:"registry"`      // the broker that holds the registry; "" if each does
	Robots        int                  `json:"robots"`
	Up            int                  `json:"up"` // robots that are not away
	Clients       int                  `json:"clients"`
	Attached      int                  `json:"attached"` // clients that are not away
	Subscriptions int                  `json:"subscriptions"`
	Waiting       int                  `json:"waiting"` // notifications not acknowledged
	Bytes         int64                `json:"bytes"`   // of them
	Lost          uint64               `json:"lost"`    // numbers in gaps that were sent or wait here
	Memory        int64                `json:"memory"`  // bytes of inboxes, sessions, sets and connections, about
	MemoryLimit   int64                `json:"memory_limit"`
	Disk          int64                `json:"disk"` // bytes of what of them is stored, about
	DiskLimit     int64                `json:"disk_limit"`
	GaveWay       uint64               `json:"gave_way"` // inboxes that gave up what waited in them for one of these limits
	Links         []string             `json:"links"`    // neighbours whose links are up
	Here          bool                 `json:"here"`     // it is the broker that answers
	Error         string               `json:"error,omitempty"`
	Neighbours    []Neighbour          `json:"neighbours"` // all that are configured
	Coverage      *Coverage            `json:"coverage,omitempty"`
	Standing      []protocol.HoldEntry `json:"standing,omitempty"` // holds on patterns; under a token for some robots its own
	Sessions      []Session            `json:"sessions"`           // of clients that hang on it, or did last; after 1,000 only named ones without subscriptions; under a token for some robots its own, and so the counts of clients
	Routes        []Route              `json:"routes"`             // up to 1,000; likewise
	RouteCount    int                  `json:"route_count"`
	Queues        []Queue              `json:"queues"` // that live there, as far as the token allows them

	Proximity *poses.Stats `json:"proximity,omitempty"` // once a tick has closed; needs a token for all robots

	Skipped []SkippedClient `json:"skipped,omitempty"` // clients whose tests it has skipped, wherever they are connected
	Trouble

	Unlisted []string `json:"unlisted,omitempty"` // "robots" or "subscriptions", if the latest such list lacked its part
}

// OtherBroker is a broker of the network that did not tell of itself.
type OtherBroker struct {
	ID    string   `json:"id"`
	URL   string   `json:"url"`
	Links []string `json:"links"`
	Here  bool     `json:"here"`
	Error string   `json:"error"` // why no more is known of it
	Trouble

	Unlisted []string `json:"unlisted,omitempty"` // as in Broker
}

// Coverage is the part of a world in which programs hang on a broker.
type Coverage struct {
	World string       `json:"world"`
	Area  [][2]float64 `json:"area"` // a polygon, m
}

// Neighbour is a broker that the configuration names, and the link with it.
type Neighbour struct {
	ID         string  `json:"id"`
	Address    string  `json:"address,omitempty"`
	Up         bool    `json:"up"`
	Since      float64 `json:"since,omitempty"` // s, Unix, while up
	Compressed bool    `json:"compressed"`
	Sent       uint64  `json:"sent"`     // bytes
	Received   uint64  `json:"received"` // bytes
	Waiting    int     `json:"waiting"`  // bytes to be sent
	Problem    string  `json:"problem,omitempty"`
	Cost       float64 `json:"cost,omitempty"` // sendings that a message takes, as this end has it, while up where brokers move

	Segment *Segment `json:"segment,omitempty"` // how it gets what others want, too
}

// Segment is how a neighbour gets what others on a segment of the network want,
// too.
type Segment struct {
	Group     string  `json:"group,omitempty"`
	Multicast bool    `json:"multicast"`       // by multicast, not over the link
	Since     float64 `json:"since,omitempty"` // s, Unix: that
	Why       string  `json:"why,omitempty"`   // why not by multicast
}

// Session is a client at its edge broker.
type Session struct {
	Client        string     `json:"client"` // "" without id
	Attached      bool       `json:"attached"`
	Attachment    uint64     `json:"attachment"`
	Remote        string     `json:"remote,omitempty"` // the client's network address
	Since         float64    `json:"since,omitempty"`  // s, Unix: when it went away
	Subscriptions int        `json:"subscriptions"`
	Sequences     []Sequence `json:"sequences"`      // its inboxes
	Lost          *uint64    `json:"lost,omitempty"` // notifications in its gaps at this broker
}

// Route is a step of the way of one client's notifications of one source.
type Route struct {
	Client string `json:"client"`
	Source string `json:"source"`
	From   string `json:"from"` // the source's broker
	Down   string `json:"down"` // the next broker towards the client; the broker itself: the client is here
	Up     string `json:"up"`   // the next towards the source; "": it is here, or the way is lost
	Num    uint64 `json:"num"`  // acknowledged, as far as known here
}

// Subscription is one subscription of one client.
type Subscription struct {
	Client string `json:"client"` // "" without id
	protocol.Subscription
	Broker   string     `json:"broker"` // where the client hangs, or did last
	Attached bool       `json:"attached"`
	Remote   string     `json:"remote,omitempty"`  // the client's network address
	Matching int        `json:"matching"`          // robots that matched when it was installed from Broker; 0 after a move
	Allowed  []string   `json:"allowed,omitempty"` // robot patterns of the client's token; none: all
	Failed   bool       `json:"failed,omitempty"`
	Sequence []Sequence `json:"sequences"`

	Blind *blind.Summary `json:"blind,omitempty"` // nil: it lacks no input, or its client is away
}

// Sequence is how far one client's notifications of one source have come.
type Sequence struct {
	Source  string `json:"source"`
	Num     uint64 `json:"num"`  // acknowledged
	Last    uint64 `json:"last"` // given
	Sent    int    `json:"sent"` // sent and not acknowledged
	Waiting int    `json:"waiting"`
	Bytes   int    `json:"bytes"`
}

// List returns what a list's reply carries, as far as the grant lets it be seen.
func (l *Lists) List(ctx context.Context, what string, grant clientapi.Grant) (any, error) {
	switch what {
	case "robots":
		list, unlisted, err := l.wholeRobots(ctx, grant)
		return told(withAwaited(list, poses.PublishedOf(l.Robots.Poses()).Names(), grant), unlisted, err)
	case "brokers":
		return l.listBrokers(ctx, grant)
	case protocol.ListReplay:
		return l.listReplay(ctx, grant)
	case "subscriptions":
		return told(whole(ctx, l, what, grant, l.listSubscriptions, func(a, b Subscription) int {
			return cmp.Or(strings.Compare(a.Client, b.Client), strings.Compare(a.ID, b.ID), strings.Compare(a.Broker, b.Broker))
		}))
	}
	if client, found := protocol.SequencesClient(what); found {
		return l.listSequences(ctx, client, grant)
	}
	return nil, unknownList(what)
}

func unknownList(what string) error {
	return &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("cannot list %q; expected robots, brokers or subscriptions", what)}
}

// listHere is the part of a list that this broker knows, for another one.
func (l *Lists) listHere(ctx context.Context, what string, grant clientapi.Grant) (any, error) {
	switch what {
	case "robots":
		return l.listRobots(ctx, grant)
	case "brokers":
		own, _, err := l.listBroker(ctx, grant)
		return []Broker{own}, err
	case "subscriptions":
		return l.listSubscriptions(ctx, grant)
	}
	if client, found := protocol.SequencesClient(what); found {
		return l.numberingHere(ctx, client, grant)
	}
	if client, found := strings.CutPrefix(what, replayedSequencesOf); found {
		return l.numberingHere(ctx, client, grant)
	}
	return nil, unknownList(what)
}

// Listed returns the robot for a dialect, which would otherwise have to read its JSON.
func (r Robot) Listed() robots.Robot { return r.Robot }

// listed is an element of a list of the whole network.
type listed[T any] struct {
	value T
	text  json.RawMessage // as another broker wrote it; nil: it is of this one
}

// whole puts a list of this broker and those of the others together. silent are those that did not answer.
func whole[T any](ctx context.Context, l *Lists, what string, grant clientapi.Grant, here func(context.Context, clientapi.Grant) ([]T, error), compare func(a, b T) int) (list []listed[T], silent []api.BrokerID, err error) {
	own, err := here(ctx, grant)
	if err != nil {
		return nil, nil, err
	}
	noteSilence := func(id api.BrokerID, _ error) { silent = append(silent, id) }
	others, err := Elsewhere[json.RawMessage](ctx, l.Network, what, grant, noteSilence)
	if err != nil {
		return nil, nil, err
	}
	l.omissions.record(what, silent)
	list = make([]listed[T], 0, len(own)+len(others))
	for _, one := range own {
		list = append(list, listed[T]{value: one})
	}
	for _, text := range others {
		one := listed[T]{text: text}
		if err := json.Unmarshal(text, &one.value); err != nil {
			return nil, nil, fmt.Errorf("the list of %s of another broker: %w", what, err)
		}
		list = append(list, one)
	}
	if l.Network.IsLinked() {
		sorting.SortStableFunc(list, func(a, b listed[T]) int { return compare(a.value, b.value) })
	}
	return list, silent, nil
}

// told returns what a list's reply carries.
func told[T any](list []listed[T], silent []api.BrokerID, err error) (any, error) {
	all := make([]any, len(list))
	for i, one := range list {
		if all[i] = one.value; one.text != nil {
			all[i] = one.text // numbers that are not finite stay what they are
		}
	}
	if len(silent) == 0 {
		return all, err
	}
	partial := clientapi.PartialList{Items: all}
	for _, id := range silent {
		partial.Unlisted = append(partial.Unlisted, string(id))
	}
	return partial, err
}

// wholeRobots lists the robots of the network, and the brokers that did not answer.
func (l *Lists) wholeRobots(ctx context.Context, grant clientapi.Grant) ([]listed[Robot], []api.BrokerID, error) {
	list, silent, err := whole(ctx, l, "robots", grant, l.listRobots, func(a, b Robot) int {
		return cmp.Or(strings.Compare(a.Robot.Robot, b.Robot.Robot), strings.Compare(a.Broker, b.Broker))
	})
	return dropRedundant(list), silent, err
}

func (l *Lists) listRobots(ctx context.Context, grant clientapi.Grant) ([]Robot, error) {
	var source string
	var unreachable []overlay.UnreachableRobot
	if err := l.Network.Inspect(ctx, func(broker *overlay.Broker) { source, unreachable = broker.Source(), broker.UnreachableRobots() }); err != nil {
		return nil, err
	}
	out := []Robot{}
	for _, r := range l.Robots.List() {
		if grant.Allows(r.Robot) {
			one := Robot{Robot: r, Broker: string(l.Network.ID), Source: source}
			for i, rule := range r.Rules {
				if rule.Computed != nil && !grant.AllRobots() { // a value may be another robot's distance
					r.Rules[i].Limit = nil
				}
				if rule.Code == string(condition.OtherRobot) && !grant.AllRobots() {
					r.Rules[i].Cause = condition.Lack{Cause: condition.OtherRobot, Of: "another robot"}.String()
				}
			}
			switch name := l.Network.Contest(r.Robot); {
			case name == nil:
			case name.Refused:
				one.Refused, one.Error = true, fmt.Sprintf("refused: broker %s reads a robot of this name", cmp.Or(string(name.Holder), "another"))
			default:
				one.Warning = fmt.Sprintf("broker %s reads a robot of this name too; it was refused", name.Rival)
			}
			out = append(out, one)
		}
	}
	for _, r := range unreachable {
		if grant.Allows(r.Robot) {
			out = append(out, unreachableRobot(r))
		}
	}
	return out, nil
}

// listBrokers lists this broker first, then of the others by id: of those
// that do not answer what their links' states tell.
func (l *Lists) listBrokers(ctx context.Context, grant clientapi.Grant) (any, error) {
	within, cancel := l.untilBehind(ctx)
	defer cancel()
	own, states, err := l.listBroker(within, grant)
	if err != nil && errors.Is(context.Cause(within), errBehind) {
		return l.listWithoutLoop(), nil
	}
	if err != nil {
		return nil, err
	}
	own.Here = true
	failed := map[string]string{}
	others, err := Elsewhere[Broker](ctx, l.Network, "brokers", grant, func(id api.BrokerID, err error) {
		failed[string(id)] = "it does not answer"
		if !errors.Is(err, context.DeadlineExceeded) {
			failed[string(id)] = err.Error()
		}
	})
	if err != nil {
		return nil, err
	}
	all := []any{own}
	for _, s := range states {
		id := string(s.Broker)
		if id == own.ID {
			continue
		}
		if at := slices.IndexFunc(others, func(b Broker) bool { return b.ID == id }); at >= 0 {
			others[at].Here = false
			others[at].Unlisted = l.omissions.listsWithout(s.Broker)
			all = append(all, others[at])
			continue
		}
		all = append(all, OtherBroker{ID: id, URL: s.URL, Links: links(s), Error: cmp.Or(failed[id], "out of reach"), Unlisted: l.omissions.listsWithout(s.Broker)})
	}
	return all, nil
}

func links(s api.LinkState) []string {
	all := []string{}
	for _, neighbour := range s.Neighbours {
		all = append(all, string(neighbour))
	}
	return all
}

// listBroker describes this broker.
func (l *Lists) listBroker(ctx context.Context, grant clientapi.Grant) (Broker, []api.LinkState, error) {
	var stats api.Stats
	var states []api.LinkState
	var clients []api.ClientInfo
	var routes []api.RouteInfo
	b := Broker{
		ID: string(l.Network.ID), URL: l.URL, Links: []string{},
		RegistryMode: string(cmp.Or(l.Overlay.Mode, api.ModeOne)),
		Neighbours:   l.neighbours(), Coverage: l.Coverage, Sessions: []Session{}, Routes: []Route{},
	}
	b.Standing = l.Standing(grant)
	b.Skipped = l.Skips.list(grant)
	if err := l.Network.Inspect(ctx, func(broker *overlay.Broker) {
		stats, b.Source, states, b.RouteCount = broker.Stats(), broker.Source(), broker.LinkStates(), broker.RouteCount()
		clients, routes = broker.Clients(), broker.Routes()
		b.Registry = string(broker.Registry())
		b.Queues = queues(broker.Queues(), grant.AllowsQueue)
	}); err != nil {
		return Broker{}, nil, err // the event loop may still write to b
	}
	b.Trouble = l.trouble()
	for _, s := range states {
		if string(s.Broker) == b.ID {
			b.Links = links(s)
			b.setCosts(s)
		}
	}
	clients = slices.DeleteFunc(clients, func(c api.ClientInfo) bool { return !peers.MaySee(grant, c.Owner) })
	routes = slices.DeleteFunc(routes, func(r api.RouteInfo) bool {
		owner, _ := api.ClientOf(r.Key.Client)
		return !peers.MaySee(grant, owner)
	})
	for _, r := range l.Robots.List() {
		if !grant.AllRobots() && !grant.Allows(r.Robot) {
			continue
		}
		b.Robots++
		if r.State == protocol.RobotUp {
			b.Up++
		}
	}
	if grant.AllRobots() {
		b.Clients, b.Attached, b.Subscriptions = stats.Clients, stats.Attached, stats.Subscriptions
		if p := l.Robots.Poses().Stats(); p.Ticks > 0 {
			b.Proximity = &p
		}
		b.Waiting, b.Bytes = stats.Waiting, stats.HeldBytes
		b.Memory, b.MemoryLimit, b.Disk, b.DiskLimit = stats.Memory, stats.MemoryLimit, stats.Disk, stats.DiskLimit
		history, _ := l.Matcher.HistoryMemory()
		b.Memory += history
		for _, gaveWay := range stats.GaveWay {
			b.GaveWay += gaveWay
		}
		b.Lost = stats.Lost.Sum() + stats.Unreported
	} else {
		b.RouteCount = len(routes)
		b.count(clients)
	}
	for _, c := range clients {
		onlyListedHere := c.Client != "" && len(c.Subscriptions) == 0
		if c.Elsewhere || len(b.Sessions) >= maxListed && !onlyListedHere {
			continue
		}
		b.Sessions = append(b.Sessions, Session{
			Client: c.Client, Attached: c.Attached, Attachment: c.Attachment, Remote: l.Remote(c), Since: c.Seen.Seconds(),
			Subscriptions: len(c.Subscriptions), Sequences: sequences(c.Sources), Lost: new(c.Lost),
		})
	}
	for _, r := range routes[:min(len(routes), maxListed)] {
		_, client := api.ClientOf(r.Key.Client)
		b.Routes = append(b.Routes, Route{
			Client: client, Source: api.SourceWord(r.Key.Source, r.Key.Stamp), From: string(r.Key.Source),
			Down: string(r.Down), Up: string(r.Up), Num: r.Num,
		})
	}
	return b, states, nil
}

// setCosts takes what links cost.
func (b *Broker) setCosts(s api.LinkState) {
	for i := range b.Neighbours {
		one := &b.Neighbours[i]
		if at, up := slices.BinarySearch(s.Neighbours, api.BrokerID(one.ID)); up && one.Up && len(s.Costs) > 0 {
			one.Cost = float64(s.Costs[at]) / float64(api.CostOne)
		}
	}
}

// count adds up what there is of some clients.
func (b *Broker) count(clients []api.ClientInfo) {
	b.Clients = len(clients)
	for _, c := range clients {
		if c.Attached {
			b.Attached++
		}
		b.Subscriptions += len(c.Subscriptions)
		for _, s := range c.Sources {
			b.Waiting += s.Sent + s.Waiting
			b.Bytes += int64(s.Bytes)
		}
	}
}

// neighbours describes the links with those that are configured.
func (l *Lists) neighbours() []Neighbour {
	all := []Neighbour{}
	for _, s := range l.Network.Neighbours() {
		one := Neighbour{
			ID: string(s.Neighbour.ID), Address: s.Neighbour.Address, Up: s.Up, Compressed: s.Compressed,
			Sent: s.Sent.Bytes, Received: s.Received.Bytes, Waiting: s.Waiting, Problem: s.Problem,
		}
		if s.Up {
			one.Since = float64(s.Since.UnixNano()) / float64(time.Second)
		}
		if g := s.Segment; g != nil {
			one.Segment = &Segment{Group: g.Group, Multicast: g.Multicast, Why: g.Why}
			if !g.Since.IsZero() {
				one.Segment.Since = float64(g.Since.UnixNano()) / float64(time.Second)
			}
		}
		all = append(all, one)
	}
	return all
}

// listSubscriptions shows a token's holder the subscriptions made under the same
// token, and all of them if it is for all robots.
func (l *Lists) listSubscriptions(ctx context.Context, grant clientapi.Grant) ([]Subscription, error) {
	var clients []api.ClientInfo
	if err := l.Network.Inspect(ctx, func(broker *overlay.Broker) { clients = broker.Clients() }); err != nil {
		return nil, err
	}
	out := []Subscription{}
	for _, c := range clients {
		if c.Elsewhere || !peers.MaySee(grant, c.Owner) {
			continue
		}
		remote := l.Remote(c)
		for _, s := range c.Subscriptions {
			out = append(out, Subscription{
				Client: c.Client, Subscription: s.Subscription.Subscription, Broker: string(l.Network.ID), Attached: c.Attached, Remote: remote,
				Matching: s.Robots, Allowed: s.Allowed, Failed: s.Failed, Sequence: sequences(c.Sources), Blind: l.Blind(c, s.ID),
			})
		}
	}
	return out, nil
}

func sequences(sources []api.SourceInfo) []Sequence {
	out := make([]Sequence, len(sources))
	for i, s := range sources {
		out[i] = Sequence{Source: s.Source, Num: s.Num, Last: s.Last, Sent: s.Sent, Waiting: s.Waiting, Bytes: s.Bytes}
	}
	return out
}

// Queue is a queue that lives at a broker.
type Queue struct {
	Name     string  `json:"name"`
	Declared bool    `json:"declared"` // by the broker's configuration: it is there without servers
	Since    float64 `json:"since"`    // s, Unix: when it began to live there
	Waiting  int     `json:"waiting"`  // tasks
	Bytes    int     `json:"bytes"`    // of their bodies
	Count    int     `json:"count_limit"`
	Limit    int     `json:"bytes_limit"`
	Oldest   float64 `json:"oldest"`  // s that the next task has waited
	InHand   int     `json:"in_hand"` // tasks that servers have
	Servers  int     `json:"servers"`
	Away     int     `json:"away"`     // of the servers
	Accepted uint64  `json:"accepted"` // tasks, since the broker started
	Ended    uint64  `json:"ended"`    // of those
	Rate     float64 `json:"rate"`     // 1/s at which they have ended, over the last 10 s
}

func queues(all []api.QueueInfo, allows func(string) bool) []Queue {
	out := []Queue{}
	for _, q := range all {
		if allows(q.Name) {
			out = append(out, Queue{
				Name: q.Name, Declared: q.Declared, Since: q.Since.Seconds(), Waiting: q.Waiting, Bytes: q.Bytes, Count: q.Limits.Count, Limit: q.Limits.Bytes,
				Oldest: float64(q.Oldest) / float64(api.Second), InHand: q.InHand, Servers: q.Servers, Away: q.Away, Accepted: q.Accepted, Ended: q.Ended, Rate: q.Rate,
			})
		}
	}
	return out
}
