package condition

import (
	"reflect"

	"callboard/subscribe/view"
)

// An evaluation may take baseSteps, and stepsPerInput for each element of the lists and each byte of
// the messages that it reads, but never more than maxSteps. A step takes about as long as one
// operator in expr's machine, and makes at most a few words of memory.
const (
	baseSteps     = 100_000
	stepsPerInput = 128
	maxSteps      = 100_000_000

	bytesPerStep = 8 // of a string that is read
	copySteps    = 8 // for each element or word that is copied
)

var errTooManySteps = failuref("the expression takes too many steps for one reading; use fewer or shorter nested loops, lists and strings")

// meteredInputs are the readings whose size raises the allowance of an evaluation.
type meteredInputs struct {
	now, prev view.Kinds
	topics    *topicInputs // may be nil
}

func (in meteredInputs) size(e *Env) (size int) {
	for i := range listTable {
		list := &listTable[i]
		available := in.now & e.Have
		if list.prev {
			available = in.prev & e.HavePrev
		}
		if available.Has(list.kind.Set()) {
			size += len(list.read(e))
		}
	}
	if in.topics == nil {
		return size
	}
	for _, name := range in.topics.latest {
		size += e.Topics.Latest(name, false).Size()
	}
	for _, name := range in.topics.previous {
		size += e.Topics.Latest(name, true).Size()
	}
	return size
}

// meter counts the steps of one evaluation. Work is charged before it is done.
type meter struct {
	env       *Env
	steps     float64
	allowance float64
	isRaised  bool // allowance includes the inputs, which few evaluations need
}

// spend reports whether the evaluation may take some more steps.
func (m *meter) spend(steps float64) bool {
	m.steps += max(steps, 0)
	if m.steps > m.allowance {
		m.raise()
	}
	return m.steps <= m.allowance
}

func (m *meter) raise() {
	if !m.isRaised {
		m.allowance = min(maxSteps, baseSteps+stepsPerInput*float64(m.env.metered.size(m.env)))
		m.isRaised = true
	}
}

// charge is spend for an operation, which fails if it may not.
func (m *meter) charge(steps float64) {
	if !m.spend(steps) {
		panic(errTooManySteps)
	}
}

// chargeReading charges for reading values whole, and returns their size.
func (m *meter) chargeReading(values ...any) (total float64) {
	for _, v := range values {
		left := int(m.allowance - m.steps)
		size := sizeOf(v, 1, left)
		if size > left {
			m.raise()
			size = sizeOf(v, 1, int(m.allowance-m.steps))
		}
		m.charge(float64(size))
		total += float64(size)
	}
	return total
}

// chargeCopying is chargeReading for values that are also copied.
func (m *meter) chargeCopying(values ...any) (size float64) {
	size = m.chargeReading(values...)
	m.charge((copySteps - 1) * size)
	return size
}

func (m *meter) chargeScan(scan any) {
	switch scan := scan.(type) {
	case *view.Laser:
		m.charge(float64(len(scan.Ranges)) / 4)
	case *view.Sonar:
		m.charge(float64(len(scan.Ranges)))
	}
}

// sizeOf returns the steps that reading a value takes, or any number above limit if they are more.
// An element counts as its depth, because flatten and toJSON handle it at each level. A list that
// occurs twice counts twice.
func sizeOf(v any, depth, limit int) (size int) {
	switch v := v.(type) {
	case nil, bool, int, float64, datum:
		return 0
	case string:
		return len(v) / bytesPerStep
	case []float64:
		return depth * len(v)
	case *floatList:
		return depth * len(v.values)
	case []int:
		return depth * len(v)
	case []any:
		for i := 0; i < len(v) && size <= limit; i++ {
			size += depth + sizeOf(v[i], depth+1, limit-size-depth)
		}
		return size
	}
	switch value := reflect.ValueOf(v); value.Kind() {
	case reflect.Slice:
		for i := 0; i < value.Len() && size <= limit; i++ {
			size += depth + sizeOf(value.Index(i).Interface(), depth+1, limit-size-depth)
		}
	case reflect.Map:
		for entry := value.MapRange(); size <= limit && entry.Next(); {
			size += 4*depth + sizeOf(entry.Key().Interface(), depth+1, limit-size)
			size += sizeOf(entry.Value().Interface(), depth+1, limit-size)
		}
	}
	return size
}
