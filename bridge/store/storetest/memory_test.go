package storetest

import (
	"errors"
	"testing"

	"callboard/bridge/overlay/api"
)

// TestMemory holds the store of other tests against what every store does. How
// much of what nobody has been told survives a crash differs.
func TestMemory(t *testing.T) {
	for _, survives := range []int{0, 3, 1000} {
		Test(t, func(TB) *Life { return live(NewMemory(nil), survives) })
	}
}

func live(m *Memory, survives int) *Life {
	var records []api.Record
	for _, b := range m.batches {
		records = append(records, b...)
	}
	return &Life{
		Store: m, Records: records,
		Refuse: func(TB) error { why := errors.New("followed"); m.Refuse(why); return why },
		Crash:  func(TB) *Life { return live(NewMemory(m.Survive(survives)), survives) },
		Close:  func() {},
		Keep:   func(_ TB, more int) { m.Keep(more) },
	}
}
