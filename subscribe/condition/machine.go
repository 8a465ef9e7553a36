package condition

import (
	"errors"

	"github.com/expr-lang/expr/vm"
)

// Machine is a parameter of each evaluation. It has no state, which the Env keeps. The zero value is ready.
type Machine struct{}

// unit is a subexpression that runs in expr's machine. It uses no local or `#` from outside, so
// its value depends on the readings alone. It is immutable.
type unit struct {
	program   *vm.Program
	key       uint64
	isPrivate bool // see signature
}

// outcome is the value or the failure of a unit.
type outcome struct {
	key   uint64
	value any
	err   error
	steps float64 // that it took, with the units inside it
}

// maxSharedSize limits the elements and words that one Env keeps for other conditions.
const maxSharedSize = 1 << 14

// machine runs the units of one Env. It computes equal units once for each reading, whichever
// conditions have them. Each evaluation is still charged their steps, so that no result depends on
// what others have subscribed to.
type machine struct {
	meter

	frames []*frame // the first is that of the closures
	depth  int

	shared     map[uint64]outcome
	sharedAt   uint64 // the stamp of the Env
	sharedSize int
}

// frame belongs to a running unit.
type frame struct {
	vm    vm.VM
	known []outcome // of the units that it has called, so that a loop pays for them once
}

func (f *frame) forget() {
	clear(f.known)
	f.known = f.known[:0]
}

// begin starts an evaluation that may fail.
func (e *Env) begin(inputs meteredInputs) {
	e.failure.failed = false
	e.metered = inputs
	e.isMachineReset = false
}

// finish returns the failure of the evaluation, or nil.
func (e *Env) finish() error {
	if e.failure.failed {
		return &e.failure
	}
	return nil
}

// compute returns a unit's value for a closure. It reports false once the evaluation has failed.
func (e *Env) compute(u *unit) (any, bool) {
	if e.failure.failed {
		return nil, false
	}
	if e.machine == nil {
		e.machine = &machine{frames: []*frame{{}}, shared: map[uint64]outcome{}}
	}
	if !e.isMachineReset {
		e.machine.reset(e)
		e.isMachineReset = true
	}
	result := e.machine.compute(u)
	if result.err != nil {
		e.fail(failure{other: result.err})
	}
	return boxedValue(result.value), result.err == nil
}

func (m *machine) reset(e *Env) {
	m.meter = meter{env: e, allowance: baseSteps}
	m.frames[0].forget()
	if e.stamp != 0 && e.stamp != m.sharedAt {
		clear(m.shared)
		m.sharedAt = e.stamp
		m.sharedSize = 0
	}
}

func (m *machine) compute(u *unit) outcome {
	caller := m.frames[m.depth]
	for _, known := range caller.known {
		if known.key == u.key {
			return known
		}
	}
	mayShare := !u.isPrivate && m.env.stamp != 0
	result, isShared := m.shared[u.key]
	if !mayShare || !isShared {
		result = m.run(u)
		if mayShare {
			m.share(result)
		}
	} else if !m.spend(result.steps) {
		return outcome{err: errTooManySteps}
	}
	caller.known = append(caller.known, result)
	return result
}

func (m *machine) run(u *unit) outcome {
	m.depth++
	if m.depth == len(m.frames) {
		m.frames = append(m.frames, new(frame))
	}
	f := m.frames[m.depth]
	before := m.steps
	value, err := f.vm.Run(u.program, m)
	f.forget()
	m.depth--
	if err != nil {
		err = runError(err)
	}
	return outcome{key: u.key, value: value, err: err, steps: m.steps - before}
}

func (m *machine) share(result outcome) {
	if errors.Is(result.err, errTooManySteps) { // another evaluation may have more left
		return
	}
	size := 0
	switch result.value.(type) {
	case nil, bool, int, float64:
	default:
		size = 1 + sizeOf(result.value, 1, maxSharedSize-m.sharedSize)
	}
	if m.sharedSize+size <= maxSharedSize {
		m.shared[result.key] = result
		m.sharedSize += size
	}
}
