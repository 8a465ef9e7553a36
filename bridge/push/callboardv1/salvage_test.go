package callboardv1

import (
	"encoding/json"
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

func TestUndecodableMessagesKeepTheirID(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	long := strings.Repeat("x", protocol.MaxID+1)
	for _, tt := range []struct {
		name, text, id string
		cbor           bool
	}{
		{"long id", `{"op":"subscribe","id":"` + long + `","condition":"true"}`, long, false},
		{"repeated field", `{"op":"list","what":"a","what":"b","id":"a"}`, "a", false},
		{"NaN", `{"op":"request","body":{"id":"inner","x":NaN},"queue":"id", "id" : "a"}`, "a", false},
		{"many values", `{"op":"subscribe","condition":"` + strings.Repeat(",", 1_000_001) + `","id":"a"}`, "a", false},
		{"deep JSON", `{"op":"request","queue":"q","body":` + nested(20_000) + `,"id":"a"}`, "a", false},
		{"deep CBOR", `{"op":"request","queue":"q","body":` + nested(200) + `,"id":"a"}`, "a", true},
		{"numeric id", `{"op":"list","id":1,"what":"robots"}`, "", false},
		{"truncated id", `{"op":"list","id":"a`, "", false},
	} {
		message := []byte(tt.text)
		if tt.cbor {
			message = protocol.AppendCBOR(nil, message)
		}
		c := &client{dialect: New(10), cbor: tt.cbor}
		err := c.Receive(t.Context(), tt.cbor, message)
		if err == nil || protocol.ProblemOf(err).ID != tt.id {
			t.Errorf("%s: got %#v; expected an error with the id %q", tt.name, err, tt.id)
		}
	}
}

func FuzzSalvageID(f *testing.F) {
	f.Add(`{"id":`, `a"\`)
	f.Fuzz(func(t *testing.T, other, id string) {
		salvageID([]byte(other))
		id = strings.ToValidUTF8(id, "")
		text, err := json.Marshal(map[string]any{"a": other, "body": map[string]string{"id": other}, "id": id})
		if got := salvageID(text); err != nil || got != id {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	})
}
