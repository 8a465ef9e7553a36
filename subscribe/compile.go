package subscribe

import (
	"path"
	"slices"

	"callboard/internal/sorting"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// Compile checks and compiles a subscription: condition, selected expressions
// and options. Texts that are installed, or were compiled of late, are not
// compiled again. Safe for concurrent use.
func (m *Matcher) Compile(s protocol.Subscription) (*Subscription, *protocol.Problem) {
	return m.CompileRule(s, "")
}

// CompileFor is Compile for a client whose token allows some robots; see Subscription.Allowed.
// Unless it allows all, the subscription finds no topic of one robot on another.
func (m *Matcher) CompileFor(s protocol.Subscription, allowed []string) (*Subscription, *protocol.Problem) {
	sub, problem := m.Compile(s)
	isRestricted := len(allowed) > 0 && !slices.Contains(allowed, "*")
	if problem == nil && isRestricted && slices.ContainsFunc(sub.ownTopics(), path.IsAbs) {
		sub, problem = m.compileTexts(s, "", condition.WithOwnTopics)
	}
	if problem != nil {
		return nil, problem
	}
	sub.Allowed = allowed
	return sub, nil
}

// CompileRule is Compile for a rule, whose timeouts apply to the arguments of the fleet functions
// in its condition; see condition.Argument.Freshness.
func (m *Matcher) CompileRule(s protocol.Subscription, freshness string) (*Subscription, *protocol.Problem) {
	if f := s.Validate(); f != nil {
		return nil, &protocol.Problem{Code: f.Code, Message: f.Error()}
	}
	return m.compileTexts(s, freshness, func(text string) string { return text })
}

// compileTexts compiles what rewrite makes of a subscription's condition and selected expressions.
func (m *Matcher) compileTexts(s protocol.Subscription, freshness string, rewrite func(string) string) (*Subscription, *protocol.Problem) {
	p, problem := m.compileWith(rewrite(s.Condition), freshness, true)
	if problem != nil {
		return nil, problem
	}
	sub := &Subscription{Spec: s, program: p}
	if p.Text() == s.Condition {
		sub.Spec.Condition = p.Text() // one copy for all
	}
	sub.addTrack(p)
	if problem := m.addArguments(sub, p); problem != nil {
		return nil, problem
	}
	for _, name := range sorting.Keys(s.Select) {
		p, problem := m.compile(rewrite(s.Select[name]), false)
		if problem != nil {
			problem.Message = "select " + name + ": " + problem.Message
			return nil, problem
		}
		sub.selected = append(sub.selected, selection{name, p})
		sub.addTrack(p)
		if problem := m.addArguments(sub, p); problem != nil {
			return nil, problem
		}
	}
	sub.holdsMatches = sub.UsesProximity() && !sub.OnTicks()
	sub.awaitedKinds = sub.findAwaitedKinds()
	sub.stepUse = sub.findStepUse()
	if sub.tellsFalse() {
		if sub.probe, problem = m.sharedProbe(sub); problem != nil {
			return nil, problem
		}
	}
	return sub, nil
}

// SetZones replaces the zones. Installed subscriptions keep their trigger state and use
// the new polygons from the next reading on. Calls must not overlap with each other.
func (m *Matcher) SetZones(zones map[string][][2]float64) error { return m.compiler.SetZones(zones) }

// compile returns the program of a text.
func (m *Matcher) compile(text string, truth bool) (*condition.Program, *protocol.Problem) {
	if p := m.snapshot.Load().findText(text, "", truth); p != nil && p.program.ZoneError() == nil {
		return p.program, nil
	}
	recent := &m.recent[hash(m.seed, text)%maxRecent]
	if c := recent.Load(); c != nil && c.truth == truth && c.program.Text() == text && c.program.ZoneError() == nil {
		return c.program, nil
	}
	p, problem := compileBy(m.compiler, text, truth)
	if problem != nil {
		return nil, problem
	}
	recent.Store(&compiled{p, truth})
	return p, nil
}

// compileWith is compile with the freshness of the program's arguments.
func (m *Matcher) compileWith(text, freshness string, truth bool) (*condition.Program, *protocol.Problem) {
	p, problem := m.compile(text, truth)
	if problem != nil || freshness == "" || p.FleetCalls() == nil {
		return p, problem
	}
	return compileBy(m.compiler.WithFreshness(freshness), text, truth)
}

func compileBy(c *condition.Compiler, text string, truth bool) (*condition.Program, *protocol.Problem) {
	compile := c.Expression
	if truth {
		compile = c.Condition
	}
	p, err := compile(text)
	if err != nil {
		return nil, problemOf(err)
	}
	return p, nil
}

func problemOf(err *condition.Error) *protocol.Problem {
	return &protocol.Problem{Code: err.Code, Message: err.Message, Position: &protocol.Position{Line: err.Line, Column: err.Column}}
}

// compiled is a program that was compiled of late: so a client's thousand
// subscriptions with one text share one program also before they are installed.
type compiled struct {
	program *condition.Program
	truth   bool
}

// maxRecent is how many are kept, each at the place of its text's hash.
const maxRecent = 1024
