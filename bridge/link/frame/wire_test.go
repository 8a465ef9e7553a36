package frame

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/wiretest"
)

const (
	pinnedLimit = 250
	asciiLimit  = 128 // an object of one higher byte is damaged CBOR
)

// fill derives values from wire numbers, so that golden frames survive renames and moves.
// Its numbers are below limit.
func fill(v reflect.Value, path string, limit uint32) {
	n := uint64(crc32.ChecksumIEEE([]byte(path)) % limit)
	switch {
	case v.CanUint():
		v.SetUint(n)
	case v.CanInt():
		v.SetInt(int64(n) - 100)
	case v.CanFloat():
		v.SetFloat(float64(n) / 10)
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(n%2 == 0)
	case reflect.String:
		v.SetString(fmt.Sprint(n))
	case reflect.Map:
		v.Set(reflect.ValueOf(map[string]string{"a": "b"}))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), path, limit)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), path, limit)
	case reflect.Interface:
		v.Set(reflect.ValueOf(&api.RegisterAgain{}))
	case reflect.Struct:
		for i := range v.NumField() {
			f := v.Type().Field(i)
			switch tag := f.Tag.Get("wire"); {
			case tag == "" && f.Anonymous:
				fill(v.Field(i), path, limit)
			case tag == "-" || !f.IsExported():
			case tag == "": // keys and epochs have a fixed layout
				fill(v.Field(i), fmt.Sprint(path, "/", i), limit)
			default:
				fill(v.Field(i), path+"."+tag, limit)
			}
		}
		if item, is := v.Addr().Interface().(*api.Item); is {
			item.Kind, item.To = api.ItemNotification, item.From
		}
	}
}

// filledFrame returns two messages of a type, and their frame.
func filledFrame(t *testing.T, typ reflect.Type, limit uint32) ([]api.Message, []byte) {
	v := reflect.New(typ)
	fill(v.Elem(), "", limit)
	m, is := v.Interface().(api.Message)
	if !is {
		m = &api.RoutedMessage{Body: v.Interface().(api.RegistryMessage)}
	}
	sent := []api.Message{m, m} // the second refers to the first's definitions
	data, err := NewEncoder().Append(nil, sent)
	if err != nil {
		t.Fatal(err)
	}
	return sent, data
}

func TestWireIsPinned(t *testing.T) {
	wiretest.Schema(t, Version, messages.schema())
	var frames [][]byte
	for _, typ := range slices.Concat(inOrder(messageTypes), inOrder(registryTypes)) {
		sent, data := filledFrame(t, typ, asciiLimit)
		got, err := NewDecoder().Decode(data)
		if diff := cmp.Diff(sent, got, exact); diff != "" {
			t.Errorf("%v: %v\n%s", typ, err, diff)
		}
		_, pinned := filledFrame(t, typ, pinnedLimit)
		frames = append(frames, pinned)
	}
	wiretest.Golden(t, Version, frames)
}

func inOrder(types Types) (all []reflect.Type) {
	for _, n := range slices.Sorted(maps.Keys(types)) {
		all = append(all, types[n])
	}
	return all
}

func TestReadingNeedsNoTables(t *testing.T) {
	newPlans().of(reflect.TypeFor[*api.Reading]()).walk("", func(_ string, f field) {
		if slices.Contains([]string{"key", "epoch", "path", "reading"}, strings.TrimLeft(f.shape, "[]*")) {
			t.Errorf("%s needs a session's tables, which a multicast reading lacks", f.name)
		}
	})
}

// The hand-written notification encoder must agree with the wire tags.
func TestNotifyFollowsItsTags(t *testing.T) {
	var m api.Message = new(api.NotifyMessage)
	fill(reflect.ValueOf(m).Elem(), "", pinnedLimit)
	n, fast, tagged := m.(*api.NotifyMessage), NewEncoder(), NewEncoder()
	n.Hits[0].Names[0].Blind = true // the fast encoder leaves out false
	fast.notify(n)
	fast.readingFields(n.Reading)
	messages.encode(tagged, reflect.ValueOf(&m).Elem())
	newPlans().of(reflect.TypeOf(*n.Reading)).encode(tagged, reflect.ValueOf(n.Reading).Elem())
	if !bytes.Equal(fast.b, tagged.b) {
		t.Errorf("%x; expected %x", fast.b, tagged.b)
	}
}

func TestInvalidTags(t *testing.T) {
	for want, v := range map[string]any{
		`has the wire tag ""`: struct{ A int }{},
		"both have the number 1": struct {
			A, B int `wire:"1"`
		}{},
		`wire option "name"`: struct {
			A int `wire:"1,name"`
		}{},
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Error(got)
				}
			}()
			NewCodec(Types{1: reflect.TypeOf(v)})
		})
	}
}
