package callboard

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"callboard/subscribe/protocol"
)

// unpack decodes a binary frame of protocol.SubprotocolPacked.
func unpack(frame []byte) (incoming, error) {
	decoded, err := protocol.DecodePacked(frame)
	if err != nil {
		return incoming{}, err
	}
	scratch := scratches.Get().(*bytes.Buffer)
	defer recycle(scratch)
	scratch.Reset()
	scratch.Write(decoded.AppendJSON(scratch.AvailableBuffer()))
	return incoming{text: bytes.Clone(scratch.Bytes()), frame: frame, decoded: decoded}, nil
}

// packedForm is the frame that a notification came in. Decoding it again is much faster than
// parsing the numbers of the JSON, and a waiting notification holds no inflated lists.
type packedForm struct {
	frame   []byte
	objects []packedObject
}

// packedObject is a reading or selected values with packed lists.
type packedObject struct {
	owner  int
	bare   []byte // with those lists empty
	filled []byte // as the program gets it
}

// fillObjects replaces the bare objects of n, which was decoded from the frame's own JSON.
func fillObjects(n *protocol.Notify, message incoming) (*packedForm, error) {
	p := &packedForm{frame: message.frame}
	for owner, filled := range message.decoded.FilledOwners(message.text) {
		if owner > len(n.Subscriptions) {
			return nil, fmt.Errorf("a packed list has the owner %d; expected at most %d", owner, len(n.Subscriptions))
		}
		object := &n.Reading
		if owner != protocol.OwnerReading {
			object = &n.Subscriptions[owner-1].Values
		}
		p.objects = append(p.objects, packedObject{owner: owner, bare: *object, filled: filled})
		*object = filled
	}
	return p, nil
}

// split returns a reading or selected values with the packed lists empty, and those lists.
// It returns the object itself if that did not come packed, or if its JSON is faster to parse.
func (p *packedForm) split(object []byte) ([]byte, []protocol.PackedList) {
	const maxObjects = 8 // each call decodes the lists of all
	if p == nil || len(p.objects) > maxObjects {
		return object, nil
	}
	for _, o := range p.objects {
		if bytes.Equal(o.filled, object) {
			decoded, _ := protocol.DecodePacked(p.frame) // unpack has checked it
			isForeign := func(list protocol.PackedList) bool { return list.Owner != o.owner }
			return o.bare, slices.DeleteFunc(decoded.Lists, isForeign)
		}
	}
	return object, nil
}

// setFloats puts a list into the field of a reading that has its name in JSON, if there is one.
func setFloats(reading reflect.Value, list protocol.PackedList) {
	for i, number := range list.Numbers {
		if math.IsInf(number, 0) {
			list.Numbers[i] = math.NaN()
		}
	}
	for i := range reading.NumField() {
		floats, isFloats := reading.Field(i).Addr().Interface().(*Floats)
		if !isFloats {
			continue
		}
		name, _, _ := strings.Cut(reading.Type().Field(i).Tag.Get("json"), ",")
		if name == list.Name {
			*floats = list.Numbers
			return
		}
	}
}

// boxNumbers returns numbers as encoding/json decodes their JSON.
func boxNumbers(numbers []float64) []any {
	boxes := make([]any, len(numbers))
	for i, number := range numbers {
		if !math.IsNaN(number) && !math.IsInf(number, 0) {
			boxes[i] = number
		}
	}
	return boxes
}
