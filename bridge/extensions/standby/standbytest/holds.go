package standbytest

import (
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/standby"
	"callboard/bridge/overlay/api"
	"callboard/player"
)

var (
	base       = player.Addr{Interf: player.InterfacePosition2D}
	operator   = sender.Sender{ID: "operator"}
	controller = sender.Sender{ID: "controller"}
)

// holdPromise is a hold or release that was reported as stored.
type holdPromise struct {
	held bool
	at   standby.Position // of its batch
	by   *pilot
}

// pilot runs the robot's motion owner while a side is active.
type pilot struct {
	*side
	machine motion.Machine
	records []ledger.StoredHold // in the store
	order   int                 // the number of its latest hold, take or release; 0: none
	holding bool                // that was a hold or take
	taken   bool                // that was a take
}

// startPilot inherits the hold in the side's store.
func (s *side) startPilot() {
	stored := api.Spaces{}
	for _, b := range s.log {
		stored.Restore(b.records, api.SpaceHolds)
	}
	records, err := api.DecodeValues[ledger.StoredHold](stored[api.SpaceHolds])
	if err != nil {
		failf("%s: %v", s.name, err)
	}
	p := &pilot{side: s, records: records}
	s.pilot = p
	p.machine.Connected([]player.Addr{base})
	for _, h := range p.records {
		p.machine.Hold(h.Hold)
	}
	p.run()
}

// command sends the next command of the operator or the controller to every active side.
func (w *world) command() {
	if w.finale {
		return
	}
	for _, s := range w.sides {
		if s.on {
			s.in(0, func() {
				if s.on && !s.full() {
					s.pilot.receiveCommand()
				}
			})
		}
	}
	w.in(pick(w.choice, []api.Instant{2, 12, 24, 40})*eighth, w.command)
}

func (p *pilot) receiveCommand() {
	hold := holds.Hold{By: operator.ID, Since: float64(p.w.now)}
	switch p.w.choice.Intn(8) {
	case 0:
		p.noteOrder("hold")
		p.machine.Hold(hold)
		p.run()
	case 1:
		p.afterFence(func() {
			p.noteOrder("take")
			p.machine.Take(p.clock(), hold, operator)
		})
	case 2:
		p.afterFence(func() {
			p.noteOrder("release")
			p.machine.SetHolds(nil)
		})
	default:
		p.afterFence(func() {
			for _, from := range []sender.Sender{controller, operator} {
				p.machine.Submit(p.clock(), &motion.Command{Kind: motion.Velocity, Device: base, From: from, Expires: p.clock().Add(time.Second)})
			}
		})
	}
}

func (p *pilot) clock() time.Time { return time.UnixMicro(int64(p.w.now)) }

// noteOrder ends a promise that an order contradicts.
func (p *pilot) noteOrder(name string) {
	w := p.w
	w.tell("%s applies a %s", p.name, name)
	w.holdOrders++
	p.order = w.holdOrders
	p.holding = name != "release"
	p.taken = name == "take"
	if w.hold != nil && w.hold.held != p.holding {
		w.hold = nil
	}
}

// afterFence calls apply if an empty batch is released within T, like pair.Begun.Confirm.
func (p *pilot) afterFence(apply func()) {
	sent := p.w.now
	p.store(nil, func(uint64) {
		if p.w.now-sent < period {
			apply()
		}
	})
}

// store appends a batch. Once it is released, it calls done and runs the machine.
func (p *pilot) store(records []api.Record, done func(index uint64)) {
	p.step(&standby.Append{Records: records, Bytes: 100 * len(records)})
	if !p.active() {
		return
	}
	index := p.m.Last().Index
	p.held = append(p.held, held{index: index, then: func() {
		if p.active() {
			done(index)
			p.run()
		}
	}})
	p.release()
}

func (p *pilot) active() bool { return p.on && p.side.pilot == p }

// keep stores a hold or its end, and promises it unless a later order has been applied.
func (p *pilot) keep(list holds.List) {
	outdated := p.records
	p.records = nil
	for _, hold := range list {
		p.records = append(p.records, ledger.StoredHold{Place: ledger.Place{Robot: "r"}, Hold: hold})
	}
	records := ledger.HoldChanges(p.records, outdated).Records(api.SpaceHolds)
	p.store(records, func(index uint64) {
		p.synced = len(p.log)
		p.machine.Kept(p.clock(), nil)
		if p.order == p.w.holdOrders && !p.machine.HoldState().Storing {
			p.w.hold = &holdPromise{held: p.holding, at: p.log[index-1].at, by: p}
		}
	})
}

func (p *pilot) run() {
	m := &p.machine
	for p.active() {
		now := p.clock()
		a := m.Next(now)
		for a.Op == motion.Fence { // motions have passed afterFence
			a = m.Fenced(now, nil)
		}
		switch a.Op {
		case motion.Wait:
			return
		case motion.Send:
			p.checkMotion(a.Command.From, true)
			m.Sent(now, a.Command, nil)
		case motion.Reply:
			if _, refused := a.Err.(*motion.LimitError); refused {
				p.checkMotion(a.Command.From, false)
			} else if a.Err != nil {
				failf("%s: a motion fails: %v", p.name, a.Err)
			}
		case motion.Halt:
			m.Halted(now, a, nil)
		case motion.Confirm:
			m.Confirmed(now, nil)
		case motion.Record:
			m.Recorded(now, a.Owed, nil)
		case motion.Keep:
			p.keep(m.HoldState().Holds)
		default:
			failf("%s: unexpected action %v", p.name, a.Op)
		}
	}
}

// checkMotion checks that a held robot is sent no motion but its taker's, and that a released
// one is refused none. Only a fork, or a loss that world.begins has accepted, voids a promise.
func (p *pilot) checkMotion(from sender.Sender, sent bool) {
	w := p.w
	if p.holding {
		isTaker := p.taken && from == operator
		if sent != isTaker {
			failf("%s holds the robot; the %s has the take: %v; its motion is sent: %v", p.name, from.ID, isTaker, sent)
		}
		if sent {
			w.marks["taken motions"]++
		}
		return
	}
	if w.hold == nil || w.forked {
		return
	}
	_, kept := w.promised[w.hold.at]
	switch {
	case !kept:
	case w.hold.held && sent:
		failf("%s sends a held robot the motion of the %s", p.name, from.ID)
	case !w.hold.held && !sent:
		failf("%s has revived a released hold", p.name)
	case w.hold.by != p && w.hold.held:
		w.marks["inherited holds"]++
	case w.hold.by != p:
		w.marks["inherited releases"]++
	}
}
