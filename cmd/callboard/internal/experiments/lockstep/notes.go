package lockstep

import (
	"fmt"
	"slices"
)

// notes are the warnings of a run, one for each kind.
type notes []note

type note struct {
	kind, text string
	programs   []*program
}

func (p *Programs) note(g *program, kind, text string) {
	i := slices.IndexFunc(p.notes, func(n note) bool { return n.kind == kind })
	if i < 0 {
		p.notes = append(p.notes, note{kind, text, []*program{g}})
	} else if n := &p.notes[i]; !slices.Contains(n.programs, g) {
		n.programs = append(n.programs, g)
	}
}

// unrepeatable notes that the result may depend on timing. That of a paced run always does.
func (p *Programs) unrepeatable(g *program, why string) {
	if !p.over && p.config.Pace == nil {
		p.note(g, why, fmt.Sprintf("the run may not be repeatable: at %.13g s, %s %s", p.now(), g.name, why))
	}
}

// Warnings lists why the run may not repeat, and which programs did not take part in all of it.
func (p *Programs) Warnings() (all []string) {
	for _, g := range p.programs {
		if text := g.responses.warning(g.name, p.config.Interval); text != "" {
			p.note(g, "slow", text)
		}
		switch {
		case !p.over, !g.connected, g.commanded:
		case !g.opened:
			p.note(g, "unopened", g.name+" never opened a device and never sent a command")
		default:
			p.note(g, "idle", g.name+" never sent a command")
		}
	}
	for _, n := range p.notes {
		if len(n.programs) > 1 {
			n.text += fmt.Sprintf(" (%d programs in all)", len(n.programs))
		}
		all = append(all, n.text)
	}
	return all
}

// Refusals is as that of a Controller.
func (p *Programs) Refusals() (count int, first string) { return p.refusals.count, p.refusals.first }

// use is the first message of a step that concerned a model.
type use struct {
	by      *link
	shared  bool // a concurrent connection has used the model too
	changed bool
}

// used notes that a connection has read or changed a model, at a time that depends on the
// program. That is a race if another program or thread does so too, and one of them changes it.
func (p *Programs) used(l *link, model string, changes bool) {
	u := p.uses[model]
	if u.by == nil {
		u.by = l
	}
	u.shared = u.shared || u.by.program != l.program || u.by != l && l.program.readers > 1
	u.changed = u.changed || changes
	if p.uses[model] = u; u.shared && u.changed {
		p.unrepeatable(l.program, "used a robot that another program or thread changed in the same step")
	}
}
