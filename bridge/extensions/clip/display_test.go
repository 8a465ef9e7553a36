package clip_test

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/recording"
	"callboard/internal/mcap"
	"callboard/player"
	"callboard/player/iface"
)

var (
	bumperTopic = &player.Topic{Name: "/r0/bumper", Namespace: "/r0", Type: "std_msgs/Bool", Encoding: "cdr", Definition: "bool data\n"}
	pressed     = []byte{0, 1, 0, 0, 1}
)

// clipWithTopic returns a clip of 2 s to 4 s. Its topic's only message is older.
func clipWithTopic(t *testing.T) *clip.Clip {
	bumper := &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic}, Robot: "r0", Annotation: player.Annotation{Topic: bumperTopic}}
	r := newRig(t, config.Record{Before: 1, After: 1, Longest: 10}, 1<<20, false)
	r.send(bumper, 0, &iface.TopicData{Data: pressed})
	r.drive(0, 2.5)
	r.send(laser, 2.5, &iface.LaserData{MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{1.5, 2.5}})
	r.drive(2.6, 5, 3)
	r.End(clip.Finished)
	return r.clips[0]
}

// lastMessages returns the last message of each channel, by topic and schema.
func lastMessages(t *testing.T, c *clip.Clip) map[string]string {
	var file bytes.Buffer
	if err := c.Encode(&file, nil); err != nil {
		t.Fatal(err)
	}
	in, err := mcap.NewReader(mcap.ReaderConfig{R: &file})
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	last := map[string]string{}
	for message, err := in.Next(); err != io.EOF; message, err = in.Next() {
		if err != nil {
			t.Fatal(err)
		}
		channel := in.Channel(message.ChannelID)
		last[channel.Topic+" "+in.Schema(channel.SchemaID).Name] = string(message.Data)
	}
	return last
}

func TestClipHasDisplayMessages(t *testing.T) {
	c := clipWithTopic(t)
	plain := lastMessages(t, c.Plain())
	drawn := lastMessages(t, c)
	for channel, want := range map[string]string{
		"/r0/laser/0/scan foxglove.LaserScan": `"ranges":[1.5,2.5]`,
		"/tf foxglove.FrameTransform":         `"translation":{"x":40,`,
		"/r0/bumper std_msgs/msg/Bool":        string(pressed),
	} {
		if !strings.Contains(drawn[channel], want) {
			t.Errorf("%s has %q, want %q in it", channel, drawn[channel], want)
		}
		if plain[channel] != "" {
			t.Errorf("the plain clip has %s", channel)
		}
	}
}

func TestClipKeepsTheLatestMessageOfATopic(t *testing.T) {
	var got []any
	read(t, clipWithTopic(t), func(rec *recording.Record) {
		if message, ok := rec.Payload.(*iface.TopicData); ok {
			got = append(got, rec.Device.Annotation.Topic, bytes.Clone(message.Data))
		}
	})
	if diff := cmp.Diff([]any{bumperTopic, pressed}, got); diff != "" {
		t.Error(diff)
	}
}
