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
	"pgregory.net/rapid"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/wiretest"
	"callboard/subscribe/protocol"
)

// fill derives values from wire numbers, so that golden frames survive renames and moves.
func fill(v reflect.Value, path string) {
	n := uint64(crc32.ChecksumIEEE([]byte(path)) % 250)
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
		fill(v.Index(0), path)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), path)
	case reflect.Interface:
		v.Set(reflect.ValueOf(&api.RegisterAgain{}))
	case reflect.Struct:
		for i := range v.NumField() {
			f := v.Type().Field(i)
			switch tag := f.Tag.Get("wire"); {
			case tag == "" && f.Anonymous:
				fill(v.Field(i), path)
			case tag == "-" || !f.IsExported():
			case tag == "": // keys and epochs have a fixed layout
				fill(v.Field(i), fmt.Sprint(path, "/", i))
			default:
				fill(v.Field(i), path+"."+tag)
			}
		}
		if item, is := v.Addr().Interface().(*api.Item); is {
			item.Kind, item.To = api.ItemNotification, item.From
		}
	}
}

func TestWireIsPinned(t *testing.T) {
	wiretest.Schema(t, messages.schema())
	var frames [][]byte
	for _, typ := range slices.Concat(inOrder(messageTypes), inOrder(registryTypes)) {
		v := reflect.New(typ)
		fill(v.Elem(), "")
		m, is := v.Interface().(api.Message)
		if !is {
			m = &api.RoutedMessage{Body: v.Interface().(api.RegistryMessage)}
		}
		sent := []api.Message{m, m} // the second refers to the first's definitions
		data, err := NewEncoder().Append(nil, sent)
		if err != nil {
			t.Fatal(err)
		}
		got, err := NewDecoder().Decode(data)
		if diff := cmp.Diff(sent, got, exact); diff != "" {
			t.Errorf("%v: %v\n%s", typ, err, diff)
		}
		frames = append(frames, data)
	}
	wiretest.Golden(t, frames, func(b []byte) error { _, err := NewDecoder().Decode(b); return err })
}

func inOrder(types Types) (all []reflect.Type) {
	for _, n := range slices.Sorted(maps.Keys(types)) {
		all = append(all, types[n])
	}
	return all
}

// Messages of an imagined later release.
type (
	laterMatched struct {
		protocol.Matched
		More api.BrokerID `wire:"20"`
	}
	laterHit struct {
		Names   []laterMatched `wire:"4"`
		Key     api.Key        `wire:"1"`
		Renamed uint64         `wire:"2"` // and 3 is retired
		More    api.Epoch      `wire:"20"`
	}
	laterNotify struct {
		Reading *api.Reading `wire:"1"`
		Hits    []laterHit   `wire:"2"`
		More    api.Message  `wire:"20"`
	}
	laterHead struct {
		api.HeadMessage
		More api.Message `wire:"20"`
	}
	laterMessage struct {
		More api.Message `wire:"1"`
	}
)

// Skipped data defines names, keys, epochs, paths and readings that known messages then use.
func TestLaterRelease(t *testing.T) {
	p := newPlans()
	p.made[reflect.TypeFor[api.Message]()] = messages
	later := p.union("message", Types{2: reflect.TypeFor[laterHead](), 5: reflect.TypeFor[laterNotify](), 200: reflect.TypeFor[laterMessage]()})
	rapid.Check(t, func(t *rapid.T) {
		g, e, d := newGenerator(t), NewEncoder(), NewDecoder()
		key, r, matched := g.keys[0], &api.Reading{Robot: "r0"}, protocol.Matched{ID: "near"}
		head := api.HeadMessage{Key: key, Last: 7}
		hidden := []api.Message{g.message(), g.message(), g.message()}
		e.b = []byte{0x86}
		for _, m := range []any{
			&laterMessage{hidden[0]}, &laterHead{head, hidden[1]},
			&laterNotify{r, []laterHit{{[]laterMatched{{matched, "b2"}}, key, 9, api.Epoch(g.keys[1].Session)}}, hidden[2]},
		} {
			later.encode(e, reflect.ValueOf(&m).Elem())
		}
		for _, m := range hidden {
			messages.encode(e, reflect.ValueOf(&m).Elem())
		}
		hits := []api.KeyHit{{Key: key, Seq: 9, Names: []protocol.Matched{matched}}}
		want := append([]api.Message{&head, &api.NotifyMessage{Reading: r, Hits: hits}}, hidden...)
		got, err := d.Decode(e.b)
		if diff := cmp.Diff(want, got, exact); diff != "" || d.Skipped() != 1 {
			t.Fatalf("%v, %d skipped\n%s", err, d.Skipped(), diff)
		}
		roundTrip(t, e, d, hidden)
	})

	// The later release reads this one: it skips the retired field, and its new one is zero.
	e, d := NewEncoder(), NewDecoder()
	sent := api.KeyHit{Key: keys(1)[0], Seq: 3, Edge: "b9", Names: []protocol.Matched{{ID: "b9"}}}
	e.hit(&sent)
	var got laterHit
	d.input, d.budget = input{data: e.b}, memoryBase
	p.of(reflect.TypeOf(got)).decode(d, reflect.ValueOf(&got).Elem())
	if diff := cmp.Diff(laterHit{Key: sent.Key, Renamed: 3, Names: []laterMatched{{Matched: sent.Names[0]}}}, got); diff != "" || d.err != nil {
		t.Errorf("%v\n%s", d.err, diff)
	}
}

func TestUnknownRoutedBody(t *testing.T) {
	d := NewDecoder()
	got, err := d.Decode([]byte("\x82\x82\x0b\x84\x61a\x61b\x01" + wiretest.UnknownMessage + "\x82\x02\x82\xf7\x07"))
	if diff := cmp.Diff([]api.Message{&api.HeadMessage{Last: 7}}, got); diff != "" || d.Skipped() != 1 {
		t.Errorf("%v, %d skipped\n%s", err, d.Skipped(), diff)
	}
}

// One multicast reading serves receivers of both releases.
func TestLaterSharedReading(t *testing.T) {
	e, m := NewEncoder(), notify(1, 1)
	m.Reading.Trial = 2 // so that no known field is omitted
	shared := append(e.AppendReading(nil, m.Reading), "\x63new"...)
	shared[0]++
	data, _ := e.Append(nil, []api.Message{m}, m.Reading)
	got, err := NewDecoder().Decode(data, shared)
	if diff := cmp.Diff([]api.Message{m}, got, exact); diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	newPlans().of(reflect.TypeOf(m.Reading)).walk("", func(_ string, f field) {
		if slices.Contains([]string{"key", "epoch", "path", "reading"}, strings.TrimLeft(f.shape, "[]*")) {
			t.Errorf("%s needs a session's tables, which a multicast reading lacks", f.name)
		}
	})
}

// The hand-written notification encoder must agree with the wire tags.
func TestNotifyFollowsItsTags(t *testing.T) {
	var m api.Message = new(api.NotifyMessage)
	fill(reflect.ValueOf(m).Elem(), "")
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

func TestNegotiate(t *testing.T) {
	for peer, want := range map[Versions]uint64{{3, 4}: 4, {4, 5}: 5, {5, 9}: 5, {0, 4}: 4, {0, 6}: 0, {2, 3}: 0, {6, 7}: 0, {5, 4}: 0, {}: 0} {
		if got, err := (Versions{4, 5}).Negotiate(peer); got != want || (err == nil) != (want > 0) {
			t.Errorf("%v: %d, %v; expected %d", peer, got, err, want)
		}
	}
}
