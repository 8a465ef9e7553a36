package protocol

import (
	"encoding"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Operation returns the operation of a message, "" if it is none.
func Operation(m any) string {
	switch m.(type) {
	case *Hello:
		return OpHello
	case *Subscribe:
		return OpSubscribe
	case *Update:
		return OpUpdate
	case *Unsubscribe:
		return OpUnsubscribe
	case *Ack:
		return OpAck
	case *Command:
		return OpCommand
	case *List:
		return OpList
	case *Welcome:
		return OpWelcome
	case *Subscribed:
		return OpSubscribed
	case *Gap:
		return OpGap
	case *Discarded:
		return OpDiscarded
	case *Robot:
		return OpRobot
	case *Blind:
		return OpBlind
	case *Goal:
		return OpGoal
	case *Read:
		return OpRead
	case *Wait:
		return OpWait
	case *Renew:
		return OpRenew
	case *Driving:
		return OpDriving
	case *Interrupted:
		return OpInterrupted
	case *Seen:
		return OpSeen
	case *Reply:
		return OpReply
	case *Heartbeat:
		return OpHeartbeat
	case *Error:
		return OpError
	case *Standby:
		return OpStandby
	case *Active:
		return OpActive
	case *Serve:
		return OpServe
	case *Unserve:
		return OpUnserve
	case *Request:
		return OpRequest
	case *Cancel:
		return OpCancel
	case *Done:
		return OpDone
	case *Accepted:
		return OpAccepted
	case *Task:
		return OpTask
	case *CancelledTask:
		return OpCancelled
	case *Progress:
		return OpProgress
	}
	return ""
}

// AppendMessage appends a message other than a notification: op first, whatever
// its Op field says, then its fields, as AppendJSON does.
func AppendMessage(dst []byte, m any) []byte {
	return asJSON.appendMessage(dst, m)
}

// AppendMessageCBOR appends it in CBOR. It uses the room of text.
func AppendMessageCBOR(dst []byte, m any, text []byte) (_, used []byte) {
	text = forSeal.appendMessage(text[:0], m)
	return AppendCBOR(dst, text), text
}

func (e encoder) appendMessage(dst []byte, m any) []byte {
	dst = append(append(append(dst, `{"op":"`...), Operation(m)...), '"')
	dst, _ = e.appendFields(dst, reflect.ValueOf(m).Elem(), true, 0)
	return append(dst, '}')
}

// AppendJSON appends any value as encoding/json would, by the same tags, but
// with null for numbers that are not finite (encoding/json refuses the whole
// value), and without escaping <, > and &.
func AppendJSON(dst []byte, v any) []byte {
	return asJSON.appendValue(dst, reflect.ValueOf(v), 0)
}

// Object returns any value as an object.
func Object(v any) []byte { return Seal(forSeal.appendValue(nil, reflect.ValueOf(v), 0)) }

// encoder writes values as text.
type encoder struct {
	words bool // for Seal: numbers that are not finite are words; else they are null
}

var asJSON, forSeal = encoder{}, encoder{words: true}

// maxNesting bounds the values that are encoded: no message is as deep, and a
// value that contains itself ends.
const maxNesting = 64

func (e encoder) appendValue(dst []byte, v reflect.Value, depth int) []byte {
	if !v.IsValid() || depth > maxNesting {
		return append(dst, "null"...)
	}
	if kind := v.Kind(); v.Type().PkgPath() != "" || kind == reflect.Interface || kind == reflect.Pointer || kind == reflect.Struct { // others have no methods
		if out, ok := e.appendMarshaler(dst, v); ok {
			return out
		}
	}
	switch v.Kind() {
	case reflect.Bool:
		return strconv.AppendBool(dst, v.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return strconv.AppendInt(dst, v.Int(), 10)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		return strconv.AppendUint(dst, v.Uint(), 10)
	case reflect.Float32, reflect.Float64:
		if e.words {
			return AppendWord(dst, v.Float(), v.Type().Bits())
		}
		return AppendFloatBits(dst, v.Float(), v.Type().Bits())
	case reflect.String:
		return AppendText(dst, v.String())
	case reflect.Interface, reflect.Pointer:
		return e.appendValue(dst, v.Elem(), depth+1)
	case reflect.Struct:
		dst = append(dst, '{')
		dst, _ = e.appendFields(dst, v, false, depth)
		return append(dst, '}')
	case reflect.Map:
		return e.appendMap(dst, v, depth)
	case reflect.Slice:
		if v.IsNil() {
			return append(dst, "null"...)
		}
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.Bytes()), '"')
		}
		return e.appendList(dst, v, depth)
	case reflect.Array:
		return e.appendList(dst, v, depth)
	}
	return append(dst, "null"...)
}

// appendMarshaler appends what encodes itself: raw JSON, times, names.
func (e encoder) appendMarshaler(dst []byte, v reflect.Value) ([]byte, bool) {
	if !v.CanInterface() || (v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface) && v.IsNil() {
		return dst, false
	}
	switch m := v.Interface().(type) {
	case json.RawMessage:
		return e.appendRaw(dst, m), true
	case json.Marshaler:
		if b, err := m.MarshalJSON(); err == nil {
			return append(dst, b...), true
		}
		return append(dst, "null"...), true
	case encoding.TextMarshaler:
		if b, err := m.MarshalText(); err == nil {
			return AppendText(dst, string(b)), true
		}
		return append(dst, "null"...), true
	}
	return dst, false
}

func (e encoder) appendRaw(dst, object []byte) []byte {
	if object == nil {
		return append(dst, "null"...)
	}
	return appendObject(dst, object, e.words)
}

func (e encoder) appendList(dst []byte, v reflect.Value, depth int) []byte {
	dst = append(dst, '[')
	for i := range v.Len() {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = e.appendValue(dst, v.Index(i), depth+1)
	}
	return append(dst, ']')
}

// appendMap appends a map, its keys in order.
func (e encoder) appendMap(dst []byte, v reflect.Value, depth int) []byte {
	if v.IsNil() {
		return append(dst, "null"...)
	}
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	dst = append(dst, '{')
	for i, k := range keys {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendText(dst, fmt.Sprint(k))
		dst = append(dst, ':')
		dst = e.appendValue(dst, v.MapIndex(k), depth+1)
	}
	return append(dst, '}')
}

// structField is how a field of a struct is written.
type structField struct {
	index               int
	name                string // as text in JSON, with the colon
	embedded            bool   // its own fields are written instead
	omitEmpty, omitZero bool
	op                  bool // it is called op
	text, raw           bool // it is a string, a json.RawMessage
}

// structFields are those of types that were written already.
var structFields sync.Map // reflect.Type → []structField

func fieldsOf(t reflect.Type) []structField {
	if known, found := structFields.Load(t); found {
		return known.([]structField)
	}
	var all []structField
	for i := range t.NumField() {
		field := t.Field(i)
		tag, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		embedded := field.Anonymous && tag == "" && field.Type.Kind() == reflect.Struct
		name := jsonName(field)
		if name == "" && !embedded {
			continue
		}
		has := func(option string) bool { return slices.Contains(strings.Split(options, ","), option) }
		all = append(all, structField{
			index: i, name: string(AppendText(nil, name)) + ":", embedded: embedded,
			omitEmpty: has("omitempty"), omitZero: has("omitzero"), op: name == "op",
			text: field.Type == reflect.TypeFor[string](), raw: field.Type == reflect.TypeFor[json.RawMessage](),
		})
	}
	structFields.Store(t, all)
	return all
}

// jsonName returns what a field is called in JSON, "" if it is not there.
func jsonName(field reflect.StructField) string {
	name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
	switch {
	case name == "-" && options == "" || !field.IsExported():
		return ""
	case name == "":
		return field.Name
	}
	return name
}

// appendFields appends the exported fields of a struct, those of embedded
// structs among them. more says that a field stands before them; the field op
// is then left out. It reports whether a field stands there now.
func (e encoder) appendFields(dst []byte, v reflect.Value, more bool, depth int) ([]byte, bool) {
	skipOp := more
	fields := fieldsOf(v.Type())
	for i := range fields {
		f := &fields[i]
		value := v.Field(f.index)
		switch {
		case f.embedded:
			dst, more = e.appendFields(dst, value, more, depth+1)
			continue
		case skipOp && f.op, f.omitEmpty && isEmpty(value), f.omitZero && value.IsZero():
			continue
		}
		if more {
			dst = append(dst, ',')
		}
		more = true
		dst = append(dst, f.name...)
		switch {
		case f.text:
			dst = AppendText(dst, value.String())
		case f.raw:
			dst = e.appendRaw(dst, value.Bytes())
		default:
			dst = e.appendValue(dst, value, depth+1)
		}
	}
	return dst, more
}

// isEmpty is encoding/json's rule for omitempty.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Array, reflect.Map, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}
