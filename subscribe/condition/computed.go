package condition

import (
	"strings"

	"github.com/expr-lang/expr/ast"
)

// computed returns a closure that has expr's machine evaluate a node. It returns nil if the node is
// open, so that a larger expression around it must run there.
func computed[T any](b *builder, n node, convert func(any) (T, error)) func(*Env) T {
	if b.inTypedLoop {
		return nil
	}
	u := b.unitOf(n)
	if u == nil {
		return nil
	}
	b.mayFail = true
	return func(e *Env) (value T) {
		result, ok := e.compute(u)
		if !ok {
			return value
		}
		value, err := convert(result)
		if err != nil {
			e.fail(failure{other: err})
		}
		return value
	}
}

// bool builds a closure that returns true or false.
func (b *builder) bool(n node) boolFunc {
	if f := b.directBool(n); f != nil {
		return f
	}
	return computed(b, n, asTruth)
}

// float builds a closure that returns a number, as float64.
func (b *builder) float(n node) floatFunc {
	if f := b.directFloat(n); f != nil {
		return f
	}
	return computed(b, n, asNumber)
}

// int builds a closure that returns a whole number.
func (b *builder) int(n node) intFunc {
	if f := b.directInt(n); f != nil {
		return f
	}
	return computed(b, n, asInteger)
}

// text builds a closure that returns text.
func (b *builder) text(n node) textFunc {
	if f := b.directText(n); f != nil {
		return f
	}
	return computed(b, n, asText)
}

// appender builds what appends the value as JSON.
func (b *builder) appender(n node) func([]byte, *Env) []byte {
	if f := b.directAppender(n); f != nil {
		return f
	}
	value := computed(b, n, func(v any) (any, error) { return v, nil })
	return func(dst []byte, e *Env) []byte {
		v := value(e)
		if e.failure.failed {
			return dst
		}
		if !e.machine.mayEncode(v) {
			e.fail(failure{other: errTooManySteps})
			return dst
		}
		if numbers, isList := v.([]float64); isList {
			return e.member.appendList(dst, numbers)
		}
		return appendAny(dst, v)
	}
}

// mayEncode charges for reading a result.
func (m *meter) mayEncode(v any) bool {
	m.raise()
	return m.spend(float64(sizeOf(v, 1, int(m.allowance))))
}

// mayBeNil reports whether a resolved node can be nil. A closure fails on nil, as most operators
// do, so those that accept it must run in expr's machine.
func (b *builder) mayBeNil(n node) bool {
	switch n := n.(type) {
	case *ast.UnaryNode:
		return false
	case *ast.BinaryNode:
		if n.Operator != "??" {
			return false
		}
	}
	return ast.Find(n, func(inner node) bool {
		f, _ := calledFunction(inner)
		_, _, reader, _ := splitAccessor(inner)
		name, isName := inner.(*ast.IdentifierNode)
		isLocal := isName && strings.HasPrefix(name.Value, localPrefix)
		return f != nil && f.run.mayBeNil || isDynamicReader(reader) || isLocal || b.types[inner] == anyValue
	}) != nil
}
