package iface_test

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

var fullAnnotation = player.Annotation{
	Simulated: true, Silent: true, HasMinRange: true, MinRange: 0.1,
	HasMount: true, Mount: player.Pose{X: 1, Y: 2, Z: 3, Roll: 4, Pitch: 5, Yaw: 6},
	Base: true, Source: player.SourceOrigin, Pinned: true, Pending: true, Correction: player.Transform{X: 7, Y: 8, Yaw: math.Pi},
}

var extendedAnnotation = player.Annotation{
	InvalidFree: true, Unreported: player.UnreportedStall, Unopened: "laser:0", HasTilt: true, Tilt: player.Tilt{Z: 1, Pitch: 2, VPitch: 3},
}

func annotationBody(a player.Annotation) []byte {
	return iface.AppendAnnotation(nil, player.Header{}, a)[player.HeaderSize:]
}

func TestAnnotationRoundTrip(t *testing.T) {
	for _, want := range []player.Annotation{{}, {HasMinRange: true}, {HasMount: true}, {Ordinal: 70000}, {Unopened: "ir:0"}, fullAnnotation, extendedAnnotation} {
		if got, err := iface.ParseAnnotation(annotationBody(want)); got != want || err != nil {
			t.Errorf("wire: got %+v, %v, want %+v", got, err, want)
		}
		var got player.Annotation
		text, _ := json.Marshal(want)
		if err := json.Unmarshal(text, &got); got != want || err != nil {
			t.Errorf("%s: got %+v, %v, want %+v", text, got, err, want)
		}
	}
}

func TestAnnotationHasItsTrial(t *testing.T) {
	for _, want := range []player.Annotation{{Trial: 1}, {Trial: 70000, Unopened: "ir:0", Declared: player.Declaration{Period: 0.5}}} {
		body := annotationBody(want)
		if got, err := iface.ParseAnnotation(body); got != want || err != nil {
			t.Errorf("wire: got %+v, %v, want %+v", got, err, want)
		}
		if _, err := iface.ParseAnnotation(body[:len(body)-1]); err == nil {
			t.Error("a cut trial was accepted")
		}
		var got player.Annotation
		text, _ := json.Marshal(want)
		if err := json.Unmarshal(text, &got); got != want || err != nil {
			t.Errorf("%s: got %+v, %v, want %+v", text, got, err, want)
		}
	}
}

var topicAnnotation = player.Annotation{Unopened: "ir:0", Topic: &player.Topic{
	Name: "/r1/lift", Namespace: "/r1", Type: "cart_msgs/msg/Lift", Encoding: "cdr", Definition: "float64 height\n", Problem: "none",
}}

func TestAnnotationDescribesATopic(t *testing.T) {
	body := annotationBody(topicAnnotation)
	if got, err := iface.ParseAnnotation(body); !got.Topic.Equal(topicAnnotation.Topic) || err != nil {
		t.Errorf("got %+v, %v", got.Topic, err)
	}
	if _, err := iface.ParseAnnotation(body[:len(body)-1]); err == nil {
		t.Error("a cut description was accepted")
	}
}

func TestAnnotationLayout(t *testing.T) {
	a := player.Annotation{Simulated: true, Base: true, Source: player.SourceSimulation, Correction: player.Transform{Yaw: 2}}
	want := "00000001" + "00000011" + "00000003" + strings.Repeat("0", 9*16) + "4000000000000000"
	if got := hex.EncodeToString(annotationBody(a)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, _ := json.Marshal(a); string(got) != `{"simulated":true,"base":true,"source":"simulation","correction":[0,0,2]}` {
		t.Errorf("JSON is %s", got)
	}
	for _, m := range iface.Messages() {
		if m.Subtype == iface.SubtypeAnnotation {
			t.Errorf("%s has the subtype of annotations", m)
		}
	}
}

func TestBadAnnotations(t *testing.T) {
	for want, body := range map[string][]byte{
		"91 bytes":  annotationBody(fullAnnotation)[:91],
		"extension": annotationBody(extendedAnnotation)[:100],
		"names":     annotationBody(extendedAnnotation)[:163],
		"tilt":      annotationBody(player.Annotation{HasTilt: true, Tilt: player.Tilt{Z: math.NaN()}}),
		"version 0": make([]byte, 92),
		"source 9":  annotationBody(player.Annotation{Source: 9}),
		"NaN":       annotationBody(player.Annotation{MinRange: math.NaN()}),
		"infinity":  annotationBody(player.Annotation{Correction: player.Transform{Yaw: math.Inf(-1)}}),
	} {
		if _, err := iface.ParseAnnotation(body); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	for _, text := range []string{`{"mount":[]}`, `{"correction":[1,2]}`, `{"source":"gps"}`, `{"min_range":1e999}`} {
		if json.Unmarshal([]byte(text), new(player.Annotation)) == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}

func FuzzAnnotation(f *testing.F) {
	text, _ := json.Marshal(fullAnnotation)
	f.Add(annotationBody(extendedAnnotation))
	f.Add(text)
	f.Add(annotationBody(topicAnnotation))
	f.Add(annotationBody(fullAnnotation))
	f.Fuzz(func(t *testing.T, input []byte) {
		a, err := iface.ParseAnnotation(input)
		if err != nil && json.Unmarshal(input, &a) != nil {
			return
		}
		again, err := iface.ParseAnnotation(annotationBody(a))
		if again.Topic.Equal(a.Topic) {
			again.Topic = a.Topic
		}
		if again != a || err != nil {
			t.Errorf("%+v became %+v, %v", a, again, err)
		}
	})
}
