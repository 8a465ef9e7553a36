package cmdclient

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	callboard "callboard/clients/go"
)

var oddReadings = map[string]string{
	`{"a\u0062":1,"a b":2,"q\"":3,"t\t":4,"\u001b[2J":5,"":6}`:     `ab=1 "a b"=2 q"=3 "t\t"=4 \x1b[2J=5 =6`,
	"{\"a\xff\xfe\":\"\xff\",\"\\ud800\":1}":                       "a\ufffd\ufffd=\ufffd \ufffd=1",
	`{"a":-0,"b":1e999,"c":1E+2,"d":1e-999,"e":"1","f":"NaN"}`:     `a=-0 b=1e999 c=100 d=0 e=1 f=NaN`,
	` { "t\u0069me" : 1 , "a" : null , "a" : [ 1 ] } `:             `a=null`,
	`{"ranges":[],"Direction":1,"INVALID":2}`:                      `Direction=1 INVALID=2 direction=1 invalid=2`,
	`{"ranges":[],"direction":1,"direction":null}`:                 ``,
	`{"ranges":[],"invalid":2,"bearing":"left"}`:                   `bearing=left`,
	`{"pose":{"X":1},"pose":{"y":2}}`:                              `pose.x=1 pose.y=2 pose.yaw=0`,
	`{"a":1,"pose":{"x":1},"b":`:                                   `a=1`,
	`{"a":1,"b":2,"c":3,"d":4,"e":5,"f":6,"g":7,"pose":{}}`:        `a=1 b=2 c=3 d=4 e=5 f=6 pose.x=0 pose.y=0 pose.yaw=0`,
	`{"ranges":[1,null],"intensities":[2],"min":1,"bearings":[0]}`: `min=1`,
	`{"ranges":[1],"intensities":[2]}`:                             ``,
	`[1]`:                                                          ``,
	``:                                                             ``,
}

func TestLineOfOddReadings(t *testing.T) {
	for reading, want := range oddReadings {
		var n callboard.Notification
		n.Robot = "r"
		n.Interface = "device"
		n.Reading = []byte(reading)
		if got := new(NotificationPrinter).Line(&n); got != strings.TrimSpace("r device:0 0.000 "+want) {
			t.Errorf("%s: got %q, want %q", reading, got, want)
		}
	}
}

// Members yields the same names and values as encoding/json.
func FuzzMembers(f *testing.F) {
	for reading := range oddReadings {
		f.Add([]byte(reading))
	}
	f.Fuzz(func(t *testing.T, object []byte) {
		var got []string
		for name, value := range Members(object) {
			got = append(got, name, string(value))
		}
		if want := decodeMembers(object); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func decodeMembers(object []byte) (namesAndValues []string) {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if token, _ := decoder.Token(); token != json.Delim('{') {
		return nil
	}
	for decoder.More() {
		name, err := decoder.Token()
		var value json.RawMessage
		if err != nil || decoder.Decode(&value) != nil {
			break
		}
		namesAndValues = append(namesAndValues, name.(string), string(value))
	}
	return namesAndValues
}
