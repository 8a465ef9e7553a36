package protocol

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"unicode/utf8"

	"callboard/internal/decimal"
)

// PackedFrame is a decoded frame of SubprotocolPacked.
type PackedFrame struct {
	Text  []byte       // the notification in JSON, with each packed list empty; part of the frame
	Lists []PackedList // in the order of their places in Text
}

// PackedList is one list of a PackedFrame.
type PackedList struct {
	Owner   int // OwnerReading, or the position of a subscription, from 1
	Name    string
	Numbers []float64 // NaN and infinity stand for null

	encoded encodedList
	offset  int  // in Text, after the list's opening bracket
	object  span // of the owner, in Text
}

var errPackedTruncated = errors.New("a list is truncated")

// DecodePacked decodes and checks a binary frame of SubprotocolPacked.
func DecodePacked(frame []byte) (PackedFrame, error) {
	f, err := decodePacked(frame, findOwners)
	if err == nil && !isNotify(f.Text) {
		err = errors.New("it is not a notification")
	}
	if err != nil {
		return PackedFrame{}, fmt.Errorf("malformed packed frame: %w", err)
	}
	for i := range f.Lists {
		list := &f.Lists[i]
		list.Name = string(list.encoded.name)
		list.Numbers = list.encoded.inflate()
	}
	return f, nil
}

func isNotify(text []byte) bool {
	op := findMember(text, wholeText(text), "op")
	return op.to > op.from && text[op.from] == '"' && string(unquoted(text[op.from:op.to])) == OpNotify
}

// decodePacked decodes a frame or an object, and leaves its lists encoded. ownersOf returns the parts of text that may own a list, by number.
func decodePacked(data []byte, ownersOf func(text []byte) []span) (PackedFrame, error) {
	text, rest, _ := bytes.Cut(data, []byte{0})
	if len(rest) == 0 {
		return PackedFrame{}, errors.New("it has no lists")
	}
	if !utf8.Valid(text) || !Valid(text) {
		return PackedFrame{}, errors.New("it does not begin with JSON")
	}
	const usualLists = 2 // a scan's ranges and intensities
	f := PackedFrame{Text: text, Lists: make([]PackedList, 0, usualLists)}
	for room := MaxPackedNumbers; len(rest) > 0; {
		encoded, err := nextList(rest, room)
		if err != nil {
			return PackedFrame{}, err
		}
		rest = rest[encoded.size:]
		room -= encoded.count
		f.Lists = append(f.Lists, PackedList{Owner: encoded.owner, encoded: encoded})
	}
	if err := f.placeLists(ownersOf(text)); err != nil {
		return PackedFrame{}, err
	}
	slices.SortFunc(f.Lists, func(a, b PackedList) int { return a.offset - b.offset })
	for i := 1; i < len(f.Lists); i++ {
		if f.Lists[i].offset == f.Lists[i-1].offset {
			return PackedFrame{}, fmt.Errorf("the list %q appears twice", f.Lists[i].encoded.name)
		}
	}
	return f, nil
}

// placeLists finds each list's place in Text. It reads an owner once for all its adjacent lists.
func (f PackedFrame) placeLists(owners []span) error {
	for rest := f.Lists; len(rest) > 0; {
		owner := rest[0].Owner
		count := 1
		for count < len(rest) && rest[count].Owner == owner {
			count++
		}
		if owner < len(owners) {
			placeInObject(f.Text, owners[owner], rest[:count])
		}
		rest = rest[count:]
	}
	for _, list := range f.Lists {
		if list.offset == 0 {
			return fmt.Errorf("owner %d has no empty list %q", list.Owner, list.encoded.name)
		}
	}
	return nil
}

// placeInObject leaves the offset of a list at 0 unless the last member with its name is an empty list.
func placeInObject(text []byte, object span, lists []PackedList) {
	for name, value := range membersOf(text, object) {
		for i := range lists {
			list := &lists[i]
			if !bytes.Equal(name, list.encoded.name) {
				continue
			}
			list.object = object
			list.offset = 0
			if string(text[value.from:value.to]) == "[]" {
				list.offset = value.from + 1
			}
		}
	}
}

// AppendJSON appends the notification as Subprotocol sends it.
func (f PackedFrame) AppendJSON(dst []byte) []byte { return f.appendFilled(dst, false) }

// appendFilled appends Text with its lists filled in: as JSON, or as text for Seal.
func (f PackedFrame) appendFilled(dst []byte, words bool) []byte {
	copied := 0
	for _, list := range f.Lists {
		dst = append(dst, f.Text[copied:list.offset]...)
		dst = list.encoded.appendText(dst, words)
		copied = list.offset
	}
	return append(dst, f.Text[copied:]...)
}

// encodedList is a list whose segments are checked, but not inflated.
type encodedList struct {
	owner    int
	name     []byte
	segments []byte
	count    int // of numbers
	size     int // in bytes, from the owner to the closing zero
}

// nextList returns the list at the start of data. It may have up to room numbers.
func nextList(data []byte, room int) (encodedList, error) {
	const head = 3 // the owner and the name's length
	if len(data) < head || len(data) < head+int(data[2]) {
		return encodedList{}, errPackedTruncated
	}
	start := head + int(data[2])
	list := encodedList{owner: int(binary.LittleEndian.Uint16(data)), name: data[head:start]}
	end := start
	for end == len(data) || data[end] != 0 {
		s, err := nextSegment(data[end:])
		if err != nil {
			return encodedList{}, err
		}
		end += segmentHead + len(s.numbers)
		list.count += s.count
		if list.count > room {
			return encodedList{}, fmt.Errorf("it has more than %d numbers", MaxPackedNumbers)
		}
	}
	if list.count == 0 {
		return encodedList{}, errors.New("a list has no segments")
	}
	list.segments = data[start:end]
	list.size = end + 1
	return list, nil
}

func (l encodedList) inflate() []float64 {
	numbers := make([]float64, 0, l.count)
	for rest := l.segments; len(rest) > 0; {
		s, _ := nextSegment(rest) // nextList has checked it
		rest = rest[segmentHead+len(s.numbers):]
		for i := range s.count {
			numbers = append(numbers, readNumber(s.kind, s.numbers[i*s.stride:]))
		}
	}
	return numbers
}

// appendText appends the numbers with commas between them: as JSON, or as text for Seal.
func (l encodedList) appendText(dst []byte, words bool) []byte {
	for rest := l.segments; len(rest) > 0; {
		s, _ := nextSegment(rest) // nextList has checked it
		rest = rest[segmentHead+len(s.numbers):]
		start := len(dst)
		size := sizeOfKind(s.kind)
		for numbers := s.numbers; len(numbers) > 0; numbers = numbers[size:] {
			f := readNumber(s.kind, numbers)
			if text, ok := decimal.Append(dst, f); ok {
				dst = text
			} else if words {
				dst = AppendWord(dst, f, 64)
			} else {
				dst = AppendFloat(dst, f)
			}
			dst = append(dst, ',')
		}
		if s.stride == 0 {
			dst = repeatTail(dst, start, s.count)
		}
	}
	return dst[:len(dst)-1]
}

// repeatTail extends dst until the bytes from start stand there count times.
func repeatTail(dst []byte, start, count int) []byte {
	end := start + count*(len(dst)-start)
	for len(dst) < end {
		tail := dst[start:]
		dst = append(dst, tail[:min(len(tail), end-len(dst))]...)
	}
	return dst
}

const segmentHead = 3 // the kind and the count

type segment struct {
	kind    byte
	count   int
	stride  int // bytes from one number to the next; 0 in a run
	numbers []byte
}

// nextSegment returns the segment at the start of data.
func nextSegment(data []byte) (segment, error) {
	if len(data) < segmentHead {
		return segment{}, errPackedTruncated
	}
	count := int(binary.LittleEndian.Uint16(data[1:]))
	s := segment{kind: data[0], count: count &^ runFlag}
	size := sizeOfKind(s.kind)
	if size == 0 {
		return segment{}, fmt.Errorf("unknown kind of segment %q", s.kind)
	}
	if s.count == 0 {
		return segment{}, errors.New("a segment has no numbers")
	}
	if count&runFlag == 0 {
		s.stride = size
		size *= s.count
	}
	if len(data) < segmentHead+size {
		return segment{}, errPackedTruncated
	}
	s.numbers = data[segmentHead : segmentHead+size]
	return s, nil
}

// sizeOfKind returns the bytes of one number, or 0 for an unknown kind.
func sizeOfKind(kind byte) int {
	switch kind {
	case kindUint8:
		return 1
	case kindUint16:
		return 2
	case kindFloat32:
		return 4
	case kindFloat64:
		return 8
	}
	return 0
}

func readNumber(kind byte, data []byte) float64 {
	switch kind {
	case kindUint8:
		return float64(data[0])
	case kindUint16:
		return float64(binary.LittleEndian.Uint16(data))
	case kindFloat32:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(data)))
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(data))
}

// span is the place of a value in valid JSON. It is empty if the value does not exist.
type span struct{ from, to int }

func wholeText(text []byte) span { return span{skipBlanks(text, 0), len(text)} }

// findOwners returns the reading of a notification, and then the values of each subscription.
func findOwners(text []byte) []span {
	owners := []span{OwnerReading: findMember(text, wholeText(text), "reading")}
	array := findMember(text, wholeText(text), "subscriptions")
	if array.from == array.to || text[array.from] != '[' {
		return owners
	}
	for i := skipBlanks(text, array.from+1); text[i] != ']'; {
		to := skipValue(text, i)
		owners = append(owners, findMember(text, span{i, to}, "values"))
		i = skipComma(text, to)
	}
	return owners
}

// findMember returns the value of an object's member. Of several with the name, the last counts.
func findMember(text []byte, object span, name string) (found span) {
	for key, value := range membersOf(text, object) {
		if string(key) == name {
			found = value
		}
	}
	return found
}

// membersOf yields the names and values of an object, and nothing for any other value.
func membersOf(text []byte, object span) iter.Seq2[[]byte, span] {
	return func(yield func([]byte, span) bool) {
		if object.from == object.to || text[object.from] != '{' {
			return
		}
		for i := skipBlanks(text, object.from+1); text[i] == '"'; {
			keyEnd := skipText(text, i+1)
			colon := skipBlanks(text, keyEnd)
			from := skipBlanks(text, colon+1)
			to := skipValue(text, from)
			if !yield(unquoted(text[i:keyEnd]), span{from, to}) {
				return
			}
			i = skipComma(text, to)
		}
	}
}

// skipComma returns the start of the token after the value that ends at i, other than a comma.
func skipComma(text []byte, i int) int {
	i = skipBlanks(text, i)
	if text[i] == ',' {
		return skipBlanks(text, i+1)
	}
	return i
}
