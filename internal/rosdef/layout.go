package rosdef

import "fmt"

// Limits of a definition. They bound the work for one message.
const (
	maxDefinition  = 4 << 20 // bytes
	maxDepth       = 64      // nested messages
	maxFields      = 1 << 16 // with those of nested messages
	maxSize        = 1 << 30 // bytes of the shortest message
	maxEmptyValues = 256     // in an array whose elements have no bytes
)

// layout holds the sizes of a type's values.
type layout struct {
	fixed   bool   // the size does not depend on the content
	sizes   [8]int // of a fixed type, with padding, by its offset modulo 8; not for XCDR2
	minSize int    // bytes, without padding
	fields  int    // with those of nested messages
	depth   int
}

// measure computes the layout from those of the type's parts.
func (t *Type) measure() {
	switch t.Kind {
	case String:
		t.minSize = 4
	case Array:
		t.measureArray()
	case Message:
		t.measureMessage()
	default:
		t.fixed = true
		t.minSize = t.width
		for offset := range t.sizes {
			t.sizes[offset] = t.width
			if t.cdr {
				t.sizes[offset] += -offset & (t.width - 1)
			}
		}
	}
}

func (t *Type) measureArray() {
	t.fields = t.Elem.fields
	t.depth = t.Elem.depth
	if t.Length == 0 {
		t.minSize = 4
		return
	}
	if t.Elem.minSize == 0 {
		t.fields = (t.Elem.fields + 1) * t.Length
	}
	t.minSize = int(min(int64(t.Length)*int64(t.Elem.minSize), maxSize+1))
	t.fixed = t.Elem.fixed
	for offset := range t.sizes {
		t.sizes[offset] = int(t.Elem.repeatedSize(offset, t.Length))
	}
}

func (t *Type) measureMessage() {
	t.fixed = true
	for _, f := range t.Fields {
		t.fixed = t.fixed && f.Type.fixed
		t.minSize = int(min(int64(t.minSize)+int64(f.Type.minSize), maxSize+1))
		t.fields = min(t.fields+f.Type.fields+1, maxFields+1)
		t.depth = max(t.depth, f.Type.depth+1)
		for offset, size := range t.sizes {
			t.sizes[offset] += f.Type.sizes[(offset+size)&7]
		}
	}
	if t.cdr && len(t.Fields) == 0 { // ROS 2 adds a byte, because DDS has no empty struct
		t.minSize = 1
		t.sizes = [8]int{1, 1, 1, 1, 1, 1, 1, 1}
	}
}

// repeatedSize returns the size of n values of a fixed type. Only the first can
// differ in its padding: each value ends at the same offset modulo its alignment.
func (t *Type) repeatedSize(offset, n int) int64 {
	if n == 0 {
		return 0
	}
	first := t.sizes[offset&7]
	return int64(first) + int64(n-1)*int64(t.sizes[(offset+first)&7])
}

func (t *Type) checkLimits() error {
	switch {
	case t.depth > maxDepth:
		return fmt.Errorf("%s nests more than %d levels of messages", t.Name, maxDepth)
	case t.fields > maxFields:
		return fmt.Errorf("%s has more than %d fields", t.Name, maxFields)
	case t.minSize > maxSize:
		return fmt.Errorf("a message of %s has more than %d bytes", t.Name, maxSize)
	}
	return nil
}

// IsFixed reports whether all values of the type have the same size.
func (t *Type) IsFixed() bool { return t.fixed }
