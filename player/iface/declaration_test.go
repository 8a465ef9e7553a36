package iface

import (
	"encoding/json"
	"reflect"
	"testing"

	"callboard/player"
)

func TestDeclarationsAreKept(t *testing.T) {
	for _, want := range []player.Annotation{
		{Declared: player.Declaration{Events: true, Clock: player.OwnClock}},
		{Declared: player.Declaration{Stream: true, Clock: player.ServerClock}},
		{Declared: player.Declaration{Period: 0.2}},
		{Declared: player.Declaration{Period: 3}, Unopened: "laser:0", Topic: &player.Topic{Name: "/lift"}},
	} {
		messages, err := player.SplitMessages(AppendAnnotation(nil, player.Header{}, want))
		if err != nil {
			t.Fatal(err)
		}
		body := messages[0].Body
		if got, err := ParseAnnotation(body); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
		for size := range body {
			if _, err := ParseAnnotation(body[:size]); err == nil {
				t.Errorf("%+v: %d bytes are accepted", want, size)
			}
		}
		text, _ := json.Marshal(want)
		var got player.Annotation
		if err := json.Unmarshal(text, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
}
