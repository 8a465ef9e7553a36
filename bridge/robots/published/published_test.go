package published

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

func manyFields(n int) string {
	text := `{"time":1`
	for i := range n {
		text += fmt.Sprintf(`,"f%d":1`, i)
	}
	return text + "}"
}

// cases are an interface, a reading, and part of its notification or error.
var cases = [][3]string{
	{"custom", manyFields(64), `"f63":1`},
	{"custom", manyFields(65), "the limit is 64"},
	{"custom", `{"a":1,"a":2}`, "`reading.a`: appears twice"},
	{"custom", `{"a\n":1}`, "`reading.a\\n`: not a field name"},
	{"custom", `{"a":[1]}`, "`reading.a`: a list"},
	{"custom", `{"time":"noon"}`, "`reading.time`: expected a number"},
	{"custom", `{"a":"` + strings.Repeat("x", 257) + `"}`, "at most 256 bytes"},
	{"custom", `[]`, "`reading`: expected a JSON object"},
	{"laser", `{}`, "`reading.ranges`: missing"},
	{"laser", `{"ranges":[ ]}`, `"count":0`},
	{"laser", `{"ranges":[1, 2, 3],"angle_min":0,"resolution":0.5}`, `"angle_min":0,"angle_max":1,`},
	{"laser", `{"ranges":[1,"2,3"]}`, "`reading.ranges[1]`: expected a number"},
	{"laser", `{"ranges":[1],"intensities":[900]}`, `"intensities":[255]`},
	{"sonar", `{"ranges":[` + strings.Repeat("1,", 256) + `1]}`, "the limit is 256"},
	{"sonar", `{"ranges":[1,2],"bearings":[0]}`, "`reading.bearings`: its length is 1"},
	{"sonar", `{"ranges":[1],"bearings":[null]}`, "`reading.bearings`: NaN"},
	{"position", `{"x":1e999}`, "`reading.x`: +Inf"},
	{"position", `{"x":1,"y":null}`, "`reading.y`: null"},
	{"position", `{"stall":1}`, "true or false"},
	{"power", `{"charging":2}`, "expected 1, 0 or -1"},
	{"power", `{"volts":12,"watts":null}`, `"valid":1,`},
	{"gps", `{}`, "`interface`"},
}

// notify returns a reading as a notification shows it, after it was forwarded.
func notify(t *testing.T, interf, reading string) (text string, err error) {
	r, err := Parse(&protocol.Publish{Robot: "r", Interface: interf, Reading: []byte(reading)})
	if err != nil {
		return "", err
	}
	var forwarded Reading
	if sent, err := json.Marshal(r); err != nil || json.Unmarshal(sent, &forwarded) != nil {
		t.Fatalf("cannot be forwarded: %v", err)
	}
	payload, err := forwarded.Payload()
	if err != nil {
		t.Fatal(err)
	}
	d := &player.Device{Addr: r.Addr(), Geometry: &player.Geometry{}, Annotation: player.Annotation{Published: true}}
	view.NewRobot(func(a *view.Arrival) {
		text = string(protocol.JSON(protocol.Seal(view.AppendText(nil, a.View))))
	}).Arrive(player.Reading{Device: d, Subtype: Subtype, Payload: payload})
	return text, nil
}

func TestParse(t *testing.T) {
	for _, c := range cases {
		if got := fmt.Sprint(notify(t, c[0], c[1])); !strings.Contains(got, c[2]) {
			t.Errorf("%s %.60s: got %s, want %s in it", c[0], c[1], got, c[2])
		}
	}
}

// An accepted reading gives a notification that can be published again.
func FuzzParse(f *testing.F) {
	for _, c := range cases {
		f.Add(c[0], c[1])
	}
	f.Fuzz(func(t *testing.T, interf, reading string) {
		if text, err := notify(t, interf, reading); err == nil {
			if _, err := notify(t, interf, text); err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}

func TestLedger(t *testing.T) {
	var l Ledger
	quiet := &Receipt{Stream: 1, IDs: []uint64{7, 1 << 63}}
	l.Add(quiet)
	for id := range uint64(window + 1) {
		l.Add(&Receipt{Stream: 2, IDs: []uint64{id}, At: 1})
	}
	if l.Has(2, 0) || !l.Has(2, 1) || !l.Has(1, 7) || l.Has(1, 8) {
		t.Error("streams do not keep exactly their own latest ids")
	}
	if got := l.Expire(1); len(got) != 1 || l.Has(1, 7) {
		t.Errorf("%d receipts expired, want the oldest", len(got))
	}
	for stream := range uint64(ledgerWeight / receiptWeight) {
		l.Add(&Receipt{Stream: stream + 3, IDs: []uint64{1}, At: 2})
	}
	if l.Has(2, window) || l.weight > ledgerWeight {
		t.Errorf("the ledger grew to %d", l.weight)
	}
}
