package robottest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/soaktest"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// These schedules hold and release the robots of three brokers, which fail, lose their links, and
// gain and exchange robots. Commands wait for any time. Each robot's controller drives all the while.

var drivenBase = player.Addr{Interf: player.InterfacePosition2D}

// site is a broker. It drives the production code as bridge/node and the pilots do.
type site struct {
	name   string
	book   *holds.Book // nil while it is down
	orders api.Values  // in its store
	cutOff bool
	knows  map[*instruction]bool // the judge's account of the holds on patterns that it has heard of
}

// member is a robot.
type member struct {
	name    string
	at      *site
	machine *motion.Machine // nil while its broker is down
	stored  holds.List
	moves   bool
	has     map[*instruction]bool // the judge's account of the holds that have reached it
	freed   map[*instruction]bool // and of those whose release has
}

// instruction is a hold or release that a broker has accepted.
type instruction struct {
	protocol.Command
	holds.Request
	number  int
	allowed []string
	knew    map[*instruction]bool // of a release: the holds that its broker had accepted or heard of

	mayHaveEnded bool // of a hold on a pattern
}

func (i *instruction) covers(robot string) bool {
	allows := func(pattern string) bool { matches, _ := path.Match(pattern, robot); return matches }
	return i.Matches(robot) && (i.allowed == nil || slices.ContainsFunc(i.allowed, allows))
}

// mayEnd is independent of the stamps.
func (i *instruction) mayEnd(hold *instruction, robot string) bool {
	unlocks := hold.Reason == "" || i.Robot == robot || i.Robot == hold.Robot
	hasLabel := i.Label == "" || i.Label == hold.Label
	return i.Release != nil && i.number > hold.number && i.covers(robot) && unlocks && hasLabel
}

type network struct {
	random   *rand.Rand
	now      time.Time
	sites    []*site
	members  []*member
	accepted []*instruction
	waiting  []func() // commands in flight, or in a queue
	marks    map[string]int
	trace    []string
}

func (n *network) log(format string, args ...any) {
	n.trace = append(n.trace, fmt.Sprintf(format, args...))
}

func (n *network) reaches(a, b *site) bool {
	return a.book != nil && b.book != nil && (a == b || !a.cutOff && !b.cutOff)
}

// start starts a broker from its store. Its robots wait until it has asked the others.
func (n *network) start(s *site) {
	state, _ := holds.ParseValues(s.orders)
	s.book = new(holds.Book)
	s.book.Start(s.name, uint64(n.now.UnixMicro()), true)
	s.book.Merge(state)
	for _, m := range n.members {
		if m.at == s {
			n.pilot(m)
			n.drive(m)
		}
	}
	for _, other := range n.sites {
		n.exchange(s, other)
	}
	s.book.Decide()
}

func (n *network) pilot(m *member) {
	m.machine = new(motion.Machine)
	m.machine.Connected([]player.Addr{drivenBase})
	m.at.book.Note(m.stored...)
	m.machine.SetHolds(m.stored)
}

func (n *network) exchange(a, b *site) {
	if a == b || !n.reaches(a, b) {
		return
	}
	for _, way := range [][2]*site{{a, b}, {b, a}} {
		var state holds.State
		must(0, json.Unmarshal(must(json.Marshal(way[0].book.State())), &state))
		way[1].book.Merge(state)
		maps.Copy(way[1].knows, way[0].knows)
	}
}

// endSpent follows an exchange between all brokers.
func (n *network) endSpent() {
	var answers [][]holds.Stamp
	for _, s := range n.sites {
		if !n.reaches(n.sites[0], s) {
			return
		}
		var names []string
		for _, m := range n.members {
			if m.at == s {
				names = append(names, m.name)
			}
		}
		answers = append(answers, s.book.Spent(names))
	}
	n.noteEnds()
	n.sites[0].book.End(answers)
}

// send has a broker accept a command. Its parts arrive later, or are lost with a broker.
func (n *network) send(from *site, m protocol.Command, by string, allowed []string) {
	n.log("%s accepts %s %s of %s (reason %q, label %q, allowed %v)", from.name, m.Name, m.Robot, by, m.Reason, m.Label, allowed)
	i := &instruction{Command: m, number: len(n.accepted), allowed: allowed, knew: maps.Clone(from.knows)}
	i.Request = from.book.Accept(m, holds.Owner{Name: by}, allowed, float64(n.now.Unix()))
	n.accepted = append(n.accepted, i)
	isOrder := i.Hold != nil && m.HasPattern()
	if i.Hold != nil {
		from.knows[i] = true
	}
	if isOrder {
		from.book.Add(*i.Hold)
	}
	for _, robot := range n.members {
		if i.covers(robot.name) {
			n.waiting = append(n.waiting, func() { n.deliver(i, from, robot) })
		}
	}
	if book := from.book; i.Release != nil && m.HasPattern() {
		n.waiting = append(n.waiting, func() { book.ReleaseOrders(i.Release) })
	}
}

func (n *network) deliver(i *instruction, from *site, m *member) {
	if !n.reaches(from, m.at) {
		return
	}
	n.log("%s gets %s number %d", m.name, i.Name, i.number)
	book := m.at.book
	if i.Hold != nil {
		if i.HasPattern() {
			book.Add(*i.Hold)
		}
		book.Note(*i.Hold)
		m.machine.Hold(*i.Hold)
		m.at.knows[i] = true
		m.has[i] = true
		delete(m.freed, i)
		return
	}
	m.machine.SetHolds(book.Release(m.name, m.machine.HoldState().Holds, i.Release))
	for hold := range m.has {
		m.freed[hold] = m.freed[hold] || i.mayEnd(hold, m.name) && i.knew[hold]
		if hold.number > i.number {
			n.marks["a release after a later hold"]++
		}
	}
}

// drive sends a robot its controller's velocity, and performs the motion owner's actions.
func (n *network) drive(m *member) {
	machine := m.machine
	machine.AwaitsOrders = m.at.book.IsUndecided()
	machine.SetHolds(m.at.book.Apply(m.name, machine.HoldState().Holds))
	machine.Submit(n.now, &motion.Command{Kind: motion.Velocity, Device: drivenBase, Expires: n.now.Add(time.Second)})
	for {
		a := machine.Next(n.now)
		for a.Op == motion.Fence {
			a = machine.Fenced(n.now, nil)
		}
		switch a.Op {
		case motion.Wait:
			return
		case motion.Send:
			m.moves = true
			n.checkMotion(m)
			machine.Sent(n.now, a.Command, nil)
		case motion.Halt:
			m.moves = false
			machine.Halted(n.now, a, nil)
		case motion.Confirm:
			machine.Confirmed(n.now, nil)
		case motion.Keep:
			m.stored = a.Holds
			machine.Kept(n.now, nil)
		}
	}
}

type violation string

func (n *network) isReleased(hold *instruction, robot string) bool {
	return slices.ContainsFunc(n.accepted, func(i *instruction) bool { return i.mayEnd(hold, robot) })
}

// noteEnds marks the orders that may end now, because all their robots are released.
func (n *network) noteEnds() {
	for _, order := range n.accepted {
		isTouched := slices.ContainsFunc(n.accepted, func(i *instruction) bool { return i.Release != nil && i.number > order.number })
		isNeeded := slices.ContainsFunc(n.members, func(m *member) bool { return order.covers(m.name) && !n.isReleased(order, m.name) })
		order.mayHaveEnded = order.mayHaveEnded || isTouched && !isNeeded
	}
}

// checkMotion: a robot moves only if each hold that it or its broker has heard of has a later release.
// A broker that is starting counts as having heard what those in its reach have.
func (n *network) checkMotion(m *member) {
	for _, hold := range n.accepted {
		isHeard := m.at.knows[hold] || m.at.book.IsUndecided() && slices.ContainsFunc(n.sites, func(s *site) bool { return n.reaches(m.at, s) && s.knows[hold] })
		byOrder := isHeard && hold.HasPattern() && hold.covers(m.name) && !hold.mayHaveEnded
		if (m.has[hold] || byOrder) && !n.isReleased(hold, m.name) {
			panic(violation(fmt.Sprintf("%s moves, although hold number %d stands", m.name, hold.number)))
		}
	}
}

// checkWork: a robot drives unless a hold that covers it may stand.
func (n *network) checkWork(m *member) {
	mayStand := func(i *instruction) bool {
		return i.Hold != nil && i.covers(m.name) && (!m.freed[i] || i.HasPattern() && n.hasMoved())
	}
	if !m.moves && !slices.ContainsFunc(n.accepted, mayStand) {
		panic(violation(fmt.Sprintf("%s stands without a hold: %v", m.name, m.machine.HoldState().Holds)))
	}
}

// hasMoved reports whether a robot may have come to a broker ahead of the news of its release.
func (n *network) hasMoved() bool { return n.marks["a move in the fleet"] > 0 }

func (n *network) join() {
	name := fmt.Sprint(pick(n.random, "r", "r", "s"), len(n.members))
	m := &member{name: name, at: pick(n.random, n.sites...), has: map[*instruction]bool{}, freed: map[*instruction]bool{}}
	n.log("%s joins at %s", name, m.at.name)
	n.members = append(n.members, m)
	if m.at.book != nil {
		n.pilot(m)
	}
}

func (n *network) drawCommand(name string) (m protocol.Command, allowed []string) {
	m = protocol.Command{Name: name, Robot: pick(n.random, "*", "*", "r*", pick(n.random, n.members...).name, pick(n.random, n.members...).name)}
	m.Label = pick(n.random, "", "", "", "all")
	if name == protocol.CommandHold {
		m.Reason = pick(n.random, "", "", "repair")
	}
	if m.HasPattern() {
		allowed = pick(n.random, nil, nil, nil, []string{"s*", "r0"})
	}
	return m, allowed
}

func (n *network) act() {
	s := pick(n.random, n.sites...)
	switch draw := n.random.IntN(20); {
	case s.book == nil && draw < 8:
		n.log("%s starts", s.name)
		n.start(s)
	case s.book == nil:
	case draw < 5:
		m, allowed := n.drawCommand(pick(n.random, protocol.CommandHold, protocol.CommandRelease, protocol.CommandRelease))
		n.send(s, m, pick(n.random, "ada", "bob"), allowed)
	case draw < 12:
		for range min(len(n.waiting), n.random.IntN(6)) {
			next := n.random.IntN(len(n.waiting))
			deliver := n.waiting[next]
			n.waiting = slices.Delete(n.waiting, next, next+1)
			deliver()
		}
	case draw < 15:
		other := pick(n.random, n.sites...)
		n.log("%s exchanges with %s", s.name, other.name)
		n.exchange(s, other)
		n.endSpent()
	case draw == 15:
		n.log("%s is killed", s.name)
		s.book = nil
	case draw == 16:
		s.cutOff = !s.cutOff
		n.log("%s is cut off: %t", s.name, s.cutOff)
	case draw == 17 && len(n.members) < 7:
		n.join()
	case draw == 18 && n.random.IntN(3) == 0:
		m := pick(n.random, n.members...)
		n.log("%s moves to %s", m.name, s.name)
		n.marks["a move in the fleet"]++
		m.at = s
		n.pilot(m)
	}
}

// settle lets a second pass.
func (n *network) settle() {
	n.now = n.now.Add(time.Second)
	for _, s := range n.sites {
		if s.book != nil {
			s.orders = s.book.State().Values()
		}
	}
	for _, m := range n.members {
		if m.at.book == nil {
			continue
		}
		n.drive(m)
		n.checkWork(m)
		for hold := range m.at.knows {
			if !m.has[hold] && hold.HasPattern() && m.machine.HoldState().Holds.Has(*hold.Hold) {
				n.marks["held by an order alone"]++
				m.has[hold] = true
			}
		}
	}
}

func (n *network) exchangeAll() {
	for range 3 { // the releases, the answers, the ends
		for _, s := range n.sites {
			n.exchange(n.sites[0], s)
		}
		n.endSpent()
		n.settle()
	}
}

// finish: once each robot is released by name, all drive, and no order holds tomorrow's robots.
func (n *network) finish() {
	n.waiting = nil
	for _, s := range n.sites {
		s.cutOff = false
		if s.book == nil {
			n.start(s)
		}
	}
	n.exchangeAll()
	for _, m := range n.members {
		n.send(pick(n.random, n.sites...), protocol.Command{Name: protocol.CommandRelease, Robot: m.name}, "ada", nil)
		n.waiting[len(n.waiting)-1]()
	}
	n.exchangeAll()
	for _, m := range n.members {
		if !m.moves {
			panic(violation(m.name + " stands after its release"))
		}
	}
	for _, s := range n.sites {
		for _, h := range s.book.Standing() {
			if slices.ContainsFunc(n.members, func(m *member) bool { return h.Scope.Has(m.name) }) {
				panic(violation(fmt.Sprintf("%+v stands at %s after all its robots were released", h, s.name)))
			}
		}
	}
}

func runNetwork(seed uint64, marks map[string]int) (err error) {
	n := &network{random: rand.New(rand.NewPCG(seed, 4)), now: time.Unix(epoch, 0), marks: map[string]int{}}
	defer func() {
		for mark, count := range n.marks {
			marks[mark] += count
		}
		switch failure := recover().(type) {
		case nil:
		case violation:
			err = fmt.Errorf("%s, after:\n%q", failure, n.trace)
		default:
			panic(failure)
		}
	}()
	for _, name := range []string{"a", "b", "c"} {
		s := &site{name: name, knows: map[*instruction]bool{}}
		n.sites = append(n.sites, s)
		n.start(s)
	}
	n.join()
	n.join()
	for range 20 + n.random.IntN(80) {
		n.act()
		n.settle()
	}
	n.finish()
	return nil
}

func TestNetworkSchedules(t *testing.T) {
	count := 5 * number(t, "CALLBOARD_SOAK", usualCount)
	first := soaktest.FirstSeed(t)
	marks := map[string]int{}
	for seed := first; seed < first+count; seed++ {
		if err := runNetwork(seed, marks); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	for _, mark := range []string{"a release after a later hold", "held by an order alone", "a move in the fleet"} {
		if marks[mark] == 0 {
			t.Errorf("no schedule has reached %q", mark)
		}
	}
}
