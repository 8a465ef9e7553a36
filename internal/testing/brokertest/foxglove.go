package brokertest

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/extensions/ros/messages"

	"github.com/gorilla/websocket"
)

// Viewer is a program that speaks Foxglove's protocol.
type Viewer struct {
	*DialectProgram
	Channels map[string]map[string]any // advertised, by topic
	services map[string]float64        // ids, by name
	taken    map[string]int            // topics that were subscribed to
}

func Watching(t testing.TB, b *bridge.Bridge, path string, header http.Header) *Viewer {
	t.Helper()
	v := &Viewer{Speak(t, b, path, header, "foxglove.websocket.v1", "foxglove.sdk.v1"), map[string]map[string]any{}, map[string]float64{}, map[string]int{}}
	if v.Subprotocol() != "foxglove.sdk.v1" {
		t.Fatalf("the subprotocol is %q", v.Subprotocol())
	}
	_, text, err := v.ReadMessage()
	if err != nil || !strings.Contains(string(text), `"op":"serverInfo"`) {
		t.Fatalf("the first message is %s (%v)", text, err)
	}
	return v
}

// note notes what is advertised in a message.
func (v *Viewer) note(text []byte) {
	var m struct {
		Op       string
		Channels []map[string]any
		Services []map[string]any
	}
	_ = json.Unmarshal(text, &m) // binary ones are not noted
	for _, ch := range m.Channels {
		v.Channels[ch["topic"].(string)] = ch
	}
	for _, s := range m.Services {
		v.services[s["name"].(string)] = s["id"].(float64)
	}
}

// Advertised waits until a topic is.
func (v *Viewer) Advertised(topic string) map[string]any {
	v.T.Helper()
	if v.Channels[topic] == nil {
		v.Hears("the channel "+topic, func(_ bool, text []byte) bool {
			v.note(text)
			return v.Channels[topic] != nil
		})
	}
	return v.Channels[topic]
}

// Subscribe subscribes to a topic and returns its next message.
func (v *Viewer) Subscribe(id int, topic string) messages.Message {
	v.T.Helper()
	ch := v.Advertised(topic)
	v.Say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":%d,"channelId":%v}]}`, id, ch["id"]))
	m, err := messages.Lookup(ch["schemaName"].(string)).FromROS1(v.Data(id))
	if err != nil {
		v.T.Fatalf("%s: %v", topic, err)
	}
	return m
}

// Data returns the next message of a subscription.
func (v *Viewer) Data(id int) []byte {
	v.T.Helper()
	head := binary.LittleEndian.AppendUint32([]byte{1}, uint32(id))
	return v.Hears(fmt.Sprint("data of subscription ", id), func(binary bool, m []byte) bool {
		v.note(m)
		return binary && bytes.HasPrefix(m, head)
	})[13:]
}

// Call calls a service and returns the payload of the response.
func (v *Viewer) Call(name, encoding, payload string) string {
	v.T.Helper()
	v.Hears("service "+name, func(_ bool, text []byte) bool {
		v.note(text)
		return v.services[name] != 0
	})
	return v.CallAgain(name, encoding, payload)
}

func (v *Viewer) CallAgain(name, encoding, payload string) string {
	v.T.Helper()
	b := binary.LittleEndian.AppendUint32([]byte{2}, uint32(v.services[name]))
	b = binary.LittleEndian.AppendUint32(b, 77)
	b = append(binary.LittleEndian.AppendUint32(b, uint32(len(encoding))), encoding...)
	v.Send(append(b, payload...))
	answer := v.Hears("response of "+name, func(isBinary bool, m []byte) bool {
		v.note(m)
		return isBinary && m[0] == 3 && binary.LittleEndian.Uint32(m[5:]) == 77 || bytes.Contains(m, []byte("serviceCallFailure"))
	})
	if answer[0] != 3 {
		return string(answer)
	}
	return string(answer[13+len(encoding):])
}

func (v *Viewer) Send(b []byte) {
	v.T.Helper()
	if err := v.WriteMessage(websocket.BinaryMessage, b); err != nil {
		v.T.Fatal(err)
	}
}
