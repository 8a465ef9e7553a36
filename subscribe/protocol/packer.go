package protocol

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
)

// Packer makes packed objects, one at a time. It collects the long lists while its caller
// writes the rest of the object's text. A nil Packer packs nothing.
type Packer struct {
	lists  []byte
	places []listPlace
}

type listPlace struct {
	offset  int // in the text, after the list's opening bracket
	start   int // in Packer.lists
	numbers int // in this list and those before it
}

// AppendList takes the list of a member, and appends an empty one to the object's text.
// It reports false, and appends nothing, if the list must stay in the text.
func (p *Packer) AppendList(text []byte, name string, numbers []float64) ([]byte, bool) {
	if p == nil {
		return text, false
	}
	place := listPlace{offset: len(text) + 1, start: len(p.lists), numbers: len(numbers)}
	if len(p.places) > 0 {
		place.numbers += p.places[len(p.places)-1].numbers
	}
	if place.numbers > MaxPackedNumbers {
		return text, false
	}
	lists, ok := AppendPackedList(p.lists, name, numbers)
	if !ok {
		return text, false
	}
	p.lists = lists
	p.places = append(p.places, place)
	return append(text, "[]"...), true
}

// Truncate forgets the lists after the first length bytes of the text.
func (p *Packer) Truncate(length int) {
	for p != nil && len(p.places) > 0 {
		last := p.places[len(p.places)-1]
		if last.offset <= length {
			return
		}
		p.lists = p.lists[:last.start]
		p.places = p.places[:len(p.places)-1]
	}
}

// Seal returns the object of a text and its lists, in new memory, and starts the next object.
func (p *Packer) Seal(text []byte) []byte {
	if p == nil || len(p.places) == 0 {
		return slices.Clone(Seal(text))
	}
	defer p.Truncate(0)
	if !hasWords(text) {
		return slices.Concat(text, []byte{0}, p.lists)
	}
	whole := PackedFrame{Text: text} // only JSON can stand before packed lists
	for _, place := range p.places {
		list, _ := nextList(p.lists[place.start:], MaxPackedNumbers) // AppendList wrote it
		whole.Lists = append(whole.Lists, PackedList{encoded: list, offset: place.offset})
	}
	return Seal(whole.appendFilled(nil, true))
}

// Pack returns a JSON object with its long lists of numbers packed, and any other object as it is.
// It parses the numbers, so a Packer is faster where they are at hand.
func Pack(object []byte) []byte {
	if !MayPack(object) {
		return object
	}
	var packer Packer
	text := []byte{'{'}
	isObject := Members(object, func(name string, value []byte) {
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = append(AppendText(text, name), ':')
		if withList, ok := packer.AppendList(text, name, parseNumbers(value)); ok {
			text = withList
		} else {
			text = append(text, value...)
		}
	})
	if !isObject || len(packer.places) == 0 {
		return object
	}
	return slices.Concat(text, []byte{'}', 0}, packer.lists)
}

// MayPack reports whether an object is JSON that is long enough for Pack to look at.
func MayPack(object []byte) bool {
	const minLength = 256
	return len(object) >= minLength && !IsCBOR(object) && !IsPacked(object)
}

// parseNumbers returns the elements of a JSON array, or nil unless they are all numbers.
func parseNumbers(value []byte) (numbers []float64) {
	hasOthers := false
	Elements(value, func(element []byte) {
		if !hasOthers {
			f, err := strconv.ParseFloat(string(element), 64)
			hasOthers = err != nil
			numbers = append(numbers, f)
		}
	})
	if hasOthers {
		return nil
	}
	return numbers
}

// Unpack returns an object as Seal makes it: JSON or CBOR. It copies only a packed one.
func Unpack(object []byte) []byte {
	if !IsPacked(object) {
		return object
	}
	return Seal(appendUnpacked(nil, object, true))
}

// CheckPacked returns an error if an object has packed lists, but cannot be unpacked.
func CheckPacked(object []byte) error {
	hasLists := len(object) > 0 && object[0] == '{' && bytes.IndexByte(object, 0) >= 0 // unlike IsPacked, whatever its last byte
	if !hasLists {
		return nil
	}
	_, err := decodePacked(object, soleOwner)
	return err
}

// soleOwner returns the owners of a packed object's lists.
func soleOwner(text []byte) []span { return []span{OwnerReading: wholeText(text)} }

// appendUnpacked appends a packed object as JSON, or as text for Seal.
func appendUnpacked(dst, object []byte, words bool) []byte {
	f, err := decodePacked(object, soleOwner)
	if err != nil { // links refuse such an object
		return append(dst, "null"...)
	}
	const float32Digits = 5 // characters for each byte of a float32
	return f.appendFilled(slices.Grow(dst, float32Digits*len(object)), words)
}

// FitsPacked reports whether a notification has packed objects that one frame can carry.
func FitsPacked(n *Notify) bool {
	numbers := CountPacked(n.Reading)
	for i := range n.Subscriptions {
		selected := CountPacked(n.Subscriptions[i].Values)
		if selected > 0 && i >= math.MaxUint16 {
			return false
		}
		numbers += selected
	}
	return numbers > 0 && numbers <= MaxPackedNumbers
}

// CountPacked returns how many numbers of an object are packed: more than the limit if they are malformed.
func CountPacked(object []byte) (count int) {
	_, lists := cutPacked(object)
	for len(lists) > 0 {
		list, err := nextList(lists, MaxPackedNumbers-count)
		if err != nil {
			return MaxPackedNumbers + 1
		}
		count += list.count
		lists = lists[list.size:]
	}
	return count
}

// AppendNotifyPacked appends the binary frame of a notification for which FitsPacked is true.
// It copies the lists as they are, and allocates nothing.
func AppendNotifyPacked(dst []byte, n *Notify) []byte {
	dst = appendNotifyParts(appendNotifyNumbers(dst, n), n, formPacked)
	if n.Reading != nil {
		dst = append(dst, `,"reading":`...)
		dst = appendInForm(dst, n.Reading, formPacked)
	}
	dst = append(dst, '}', 0)
	for i := range n.Subscriptions {
		_, lists := cutPacked(n.Subscriptions[i].Values)
		dst = appendOwned(dst, lists, i+1)
	}
	_, lists := cutPacked(n.Reading)
	return append(dst, lists...)
}

// appendOwned appends lists with another owner.
func appendOwned(dst, lists []byte, owner int) []byte {
	for len(lists) > 0 {
		list, _ := nextList(lists, MaxPackedNumbers) // FitsPacked has checked it
		dst = binary.LittleEndian.AppendUint16(dst, uint16(owner))
		dst = append(dst, lists[2:list.size]...)
		lists = lists[list.size:]
	}
	return dst
}

// form is how the text of a notification has its objects.
type form int

const (
	formJSON   form = iota
	formWords       // text for Seal
	formPacked      // JSON in which the packed lists are empty
)

func appendInForm(dst, object []byte, f form) []byte {
	if f == formPacked {
		object, _ = cutPacked(object)
	}
	return appendObject(dst, object, f == formWords)
}
