// Package format is how a pair of brokers writes things: what the sides and their
// witness say to each other, and what each keeps in a small file beside its store.
// Package standby says what they mean.
package format

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/link/frame"
)

// codec numbers the messages. link/frame/DESIGN.md says how to change them.
var codec = frame.NewCodec(frame.Types{
	1:  reflect.TypeFor[standby.Beat](),
	2:  reflect.TypeFor[standby.Ask](),
	3:  reflect.TypeFor[batches](),
	4:  reflect.TypeFor[standby.Acked](),
	5:  reflect.TypeFor[snapshot](),
	6:  reflect.TypeFor[join](),
	7:  reflect.TypeFor[standby.Claim](),
	8:  reflect.TypeFor[standby.Voice](),
	9:  reflect.TypeFor[standby.Renew](),
	10: reflect.TypeFor[standby.Lease](),
	11: reflect.TypeFor[standby.Intent](),
})

// Append appends a message: its type's number, then its numbered fields.
func Append(b []byte, message standby.Message) ([]byte, error) {
	packed, err := pack(message)
	if err == nil {
		err = check(message)
	}
	if err == nil {
		b, err = codec.Append(b, packed)
	}
	if err != nil {
		return nil, fmt.Errorf("standby: a %T cannot be written: %w", message, err)
	}
	return b, nil
}

// Parse reads a message. Its parts do not refer to b.
func Parse(b []byte) (standby.Message, error) {
	packed, rest, err := codec.Next(b)
	if len(rest) > 0 {
		err = fmt.Errorf("%d bytes too many", len(rest))
	}
	if err != nil {
		return nil, fmt.Errorf("standby: a message cannot be read: %w", err)
	}
	message, err := unpack(packed)
	if err == nil {
		err = check(message)
	}
	if err != nil {
		return nil, fmt.Errorf("standby: a %T is invalid: %w", message, err)
	}
	return message, nil
}

// check validates a message's enumerations and the order of its terms.
func check(message standby.Message) error {
	switch x := message.(type) {
	case *standby.Beat:
		return checkStands(x.Stands)
	case *standby.Acked:
		return checkStands(x.Stands)
	case *standby.Renew:
		return errors.Join(checkStands(x.Stands), checkTerms(x.History))
	case *standby.Batches:
		return checkBatches(x.Before.ID, x.Batches)
	case *standby.Join:
		return checkBatches(x.Before.ID, x.Batches)
	case *standby.Snapshot:
		return checkTerms(x.Terms)
	case *standby.Intent:
		return check(&x.Claim)
	case *standby.Claim:
		if x.Kind < standby.TakeOver || x.Kind > standby.LostStart {
			return fmt.Errorf("a claim of kind %d; expected %d to %d", x.Kind, standby.TakeOver, standby.LostStart)
		}
		return checkTerms(x.History)
	}
	return nil
}

func checkStands(s standby.Stands) error {
	if s > standby.In {
		return fmt.Errorf("%s; expected one up to %d", s, standby.In)
	}
	return nil
}

func checkTerms(all []standby.Term) error {
	if !slices.IsSorted(all) {
		return errors.New("its terms are out of order")
	}
	return nil
}

func checkBatches(last standby.Term, all []standby.Batch) error {
	for _, b := range all {
		if b.ID < last {
			return fmt.Errorf("term %d after %d", b.ID, last)
		}
		last = b.ID
	}
	return nil
}
