package condition

// gap describes windows that have missed samples.
type gap struct {
	firstOperator int // whose value may depend on them; later ones may too
}

func (g *gap) affects(n *termNode) bool {
	for i, operator := range n.operators {
		if operator >= g.firstOperator && n.names[i] != "age" { // an age needs no samples
			return true
		}
	}
	return false
}

// TestAfterGap is Program.Test while the temporal operators from some number on have missed samples.
// The terms that use them are unknown, unless a later sample decides them.
//
// Deprecated: Program.Test takes account of the gaps in a session's history.
func (t *Terms) TestAfterGap(m *Machine, e *Env, firstOperator int) (bool, error) {
	v := evaluation{Terms: t, machine: m, env: e, gap: &gap{firstOperator}}
	result := v.value(len(t.nodes) - 1)
	return result == isTrue && v.err == nil, v.err
}

// decideAfterGap decides once and historically by one sample, unless that comes from another window.
func (n *termNode) decideAfterGap(e *Env) truth {
	if n.decider < 0 || len(n.operators) > 1 {
		return unknown
	}
	holds := e.History.Value(n.decider, e) != 0
	if holds != n.decides {
		return unknown
	}
	return truthOf(holds)
}
