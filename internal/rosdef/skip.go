package rosdef

// skip moves past a value and checks its lengths. It takes constant time for a
// fixed type, and for an array of one.
func (r *Reader) skip(t *Type) {
	switch {
	case t.fixed && !r.isXCDR2():
		r.advance(int64(t.sizes[(r.at-cdrHeader)&7]))
	case t.Kind == Message:
		r.skipFields(t.Fields)
		if t.cdr && len(t.Fields) == 0 {
			r.advance(1)
		}
	case t.Kind == String:
		r.text(t)
	case t.Kind == Array:
		n, end := r.openArray(t)
		r.skipElements(t.Elem, n)
		if end != 0 && end != int64(r.at) {
			r.Fail("an array ends at byte %d, but its header states %d", r.at, end)
		}
	default:
		r.Uint(t.width)
	}
}

func (r *Reader) skipFields(fields []Field) {
	for i := 0; i < len(fields) && r.err == nil; i++ {
		r.skip(fields[i].Type)
	}
}

func (r *Reader) skipElements(elem *Type, n int) {
	switch {
	case n == 0:
	case elem.width != 0:
		r.pad(elem.width)
		r.advance(int64(n) * int64(elem.width))
	case elem.fixed && !r.isXCDR2():
		r.advance(elem.repeatedSize(r.at-cdrHeader, n))
	default:
		for ; n > 0 && r.err == nil; n-- {
			r.skip(elem)
		}
	}
}

// openArray moves to the first element and returns the array's length. XCDR2
// states where an array of strings or messages ends; otherwise end is 0.
func (r *Reader) openArray(t *Type) (n int, end int64) {
	if r.isXCDR2() && t.Elem.width == 0 {
		size := r.Count(1)
		end = int64(r.at) + int64(size)
	}
	if t.Length > 0 {
		return t.Length, end
	}
	n = r.Count(t.Elem.minSize)
	bound := t.bound
	if t.Elem.minSize == 0 {
		bound = maxEmptyValues
	}
	if bound > 0 && uint(n) > uint(bound) {
		r.Fail("the %s at byte %d has %d elements, expected at most %d", t.Name, r.at-4, n, bound)
		return 0, 0
	}
	return n, end
}

// wideUnit returns the bytes of a wstring's UTF-16 code unit. Fast CDR, which
// ROS 2 uses, writes 4.
func (r *Reader) wideUnit() int {
	if r.isXCDR2() {
		return 2
	}
	return 4
}

// text returns the bytes of a string without a terminator, or those of a wstring.
func (r *Reader) text(t *Type) []byte {
	var content []byte
	unit := 1
	switch {
	case !t.wide:
		content = r.Sequence(1)
		if t.cdr && len(content) > 0 {
			if content[len(content)-1] != 0 {
				r.Fail("the string that ends at byte %d has no terminating zero", r.at)
			}
			content = content[:len(content)-1]
		}
	case r.isXCDR2(): // the length counts bytes
		unit = r.wideUnit()
		content = r.Sequence(1)
		if len(content)%unit != 0 {
			r.Fail("the wstring that ends at byte %d has an odd number of bytes", r.at)
		}
	default:
		unit = r.wideUnit()
		content = r.Sequence(unit)
	}
	if t.bound > 0 && len(content)/unit > t.bound {
		r.Fail("the %s that ends at byte %d has %d characters", t.Name, r.at, len(content)/unit)
	}
	if r.err != nil {
		return nil
	}
	return content
}
