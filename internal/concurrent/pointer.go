// Package concurrent has replacements for atomic.Pointer and sync.Map that are cheap to compile.
//
// Go compiles the methods of an instantiated generic type again in every package that reaches the
// type, also through unexported fields. Use this package's types in structs to avoid those copies.
package concurrent

import (
	"sync/atomic"
	"unsafe"
)

// Pointer is an atomic *T, like atomic.Pointer. The zero value is nil. It must not be copied after first use.
//
// Each method has a type parameter, which is always inferred, because Go compiles a generic method only
// where it is called. No field mentions T, or each package would compile the methods that T promotes.
type Pointer[T any] struct {
	_     [0]atomic.Bool // makes go vet report copies
	value unsafe.Pointer
}

// Load returns the pointer.
func (p *Pointer[T]) Load[P *T]() P { return P(atomic.LoadPointer(&p.value)) }

// Store sets the pointer.
func (p *Pointer[T]) Store[P *T](next P) { atomic.StorePointer(&p.value, unsafe.Pointer(next)) }

// Swap sets the pointer and returns the previous one.
func (p *Pointer[T]) Swap[P *T](next P) P {
	return P(atomic.SwapPointer(&p.value, unsafe.Pointer(next)))
}

// CompareAndSwap sets the pointer if it equals old, and reports whether it did.
func (p *Pointer[T]) CompareAndSwap[P *T](old, next P) bool {
	return atomic.CompareAndSwapPointer(&p.value, unsafe.Pointer(old), unsafe.Pointer(next))
}
