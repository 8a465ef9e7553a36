package push

import "testing"

// A buffer that a large message has left is not given to a small one, which could hold it.
func TestMessageBuffers(t *testing.T) {
	var all messages
	for range 3 {
		b := all.get()
		if cap(*b) > flushAt {
			t.Fatalf("a message begins with %d bytes", cap(*b))
		}
		for *b = append((*b)[:0], "text"...); cap(*b) < 1<<20; {
			size := cap(*b)
			if b = all.grow(b, 2*size); cap(*b) != 2*size || string(*b) != "text" {
				t.Fatalf("%d bytes became %d, with %q", size, cap(*b), *b)
			}
		}
		all.put(b)
	}
}
