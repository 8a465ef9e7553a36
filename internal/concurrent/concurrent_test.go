package concurrent

import (
	"maps"
	"sync"
	"testing"
)

func TestPointer(t *testing.T) {
	var p Pointer[int]
	first := new(1)
	second := new(2)
	if got := p.Load(); got != nil {
		t.Errorf("the zero value holds %p, want nil", got)
	}
	p.Store(first)
	if p.CompareAndSwap(second, nil) {
		t.Error("CompareAndSwap replaced another pointer")
	}
	if !p.CompareAndSwap(first, second) {
		t.Error("CompareAndSwap did not replace the stored pointer")
	}
	if got := p.Swap(first); got != second {
		t.Errorf("Swap returned %p, want %p", got, second)
	}
	if got := p.Load(); got != first {
		t.Errorf("Load returned %p, want %p", got, first)
	}
}

func TestMapKeepsConcurrentFirstStores(t *testing.T) {
	const writers = 8
	var m Map
	var group sync.WaitGroup
	for key := range writers {
		group.Go(func() { m.Store(key, -key) })
	}
	group.Wait()
	for key := range writers {
		if got, _ := m.Load(key); got != -key {
			t.Errorf("key %d has %v, want %d", key, got, -key)
		}
	}
}

func TestMapDeletes(t *testing.T) {
	var m Map
	for _, key := range []string{"a", "b", "c"} {
		m.LoadOrStore(key, "first")
	}
	if got, had := m.LoadOrStore("a", "second"); got != "first" || !had {
		t.Errorf("LoadOrStore returned %v, %v, want first, true", got, had)
	}
	if got, had := m.LoadAndDelete("b"); got != "first" || !had {
		t.Errorf("LoadAndDelete returned %v, %v, want first, true", got, had)
	}
	m.Delete("c")
	want := map[any]any{"a": "first"}
	if got := maps.Collect(m.Range); !maps.Equal(got, want) {
		t.Errorf("the map has %v, want %v", got, want)
	}
}
