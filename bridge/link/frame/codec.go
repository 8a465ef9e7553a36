package frame

import (
	"reflect"
	"sync"
)

// Codec encodes self-contained messages with the numbered fields of frames, but without a
// session's tables. It is safe for concurrent use.
type Codec struct {
	plan  *plan
	spare sync.Pool // of *scratch
}

// scratch holds the values that would otherwise be allocated for each message.
type scratch struct {
	e       Encoder
	d       Decoder
	message any
}

// NewCodec returns a codec for pointers to the given structs. It panics on an invalid wire tag.
func NewCodec(types Types) *Codec {
	p := &plans{made: map[reflect.Type]*plan{}}
	return &Codec{plan: p.union("message", types), spare: sync.Pool{New: func() any { return new(scratch) }}}
}

func (c *Codec) release(s *scratch) {
	*s = scratch{}
	c.spare.Put(s)
}

// Append appends a message to b.
func (c *Codec) Append(b []byte, message any) ([]byte, error) {
	s := c.spare.Get().(*scratch)
	defer c.release(s)
	s.e.b, s.e.plain, s.message = b, true, message
	c.plan.encode(&s.e, reflect.ValueOf(&s.message).Elem())
	return s.e.b, s.e.err
}

// Next decodes the first message of b and returns the bytes after it.
// The message does not refer to b.
func (c *Codec) Next(b []byte) (message any, rest []byte, err error) {
	s := c.spare.Get().(*scratch)
	defer c.release(s)
	s.d.data, s.d.budget = b, memoryBase+memoryFactor*len(b)
	s.d.anyText = true // a standby copies the active's strings exactly
	c.plan.decode(&s.d, reflect.ValueOf(&s.message).Elem())
	if s.d.err != nil {
		return nil, nil, s.d.err
	}
	return s.message, b[s.d.at:], nil
}

// Schema returns a line for each message and field: its path of numbers, encoding and Go name.
func (c *Codec) Schema() []string { return c.plan.schema() }
