package recording_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"callboard/bridge/recording"
	"callboard/internal/mcap"
)

func TestVersions(t *testing.T) {
	asMCAP := func(event, channelVersion string) []byte {
		var out bytes.Buffer
		w, err := mcap.NewWriter(mcap.WriterConfig{W: &out})
		noError(t, err)
		schema, err := w.AddSchema(mcap.Schema{Name: "callboard.Event"})
		noError(t, err)
		id, err := w.AddChannel(mcap.Channel{SchemaID: schema, Encoding: "json", Metadata: map[string]string{"version": channelVersion}})
		noError(t, err)
		noError(t, w.Write(mcap.Message{ChannelID: id, Data: []byte(event)}))
		noError(t, w.Close())
		return out.Bytes()
	}
	const plain = `{"event":"up","robot":"a"}`
	check := func(name string, data []byte, want error) {
		r, err := open(t, "x", data).Reader(recording.Options{})
		for err == nil {
			_, err = r.Next()
		}
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
	for event, want := range map[string]error{
		plain:                                      io.EOF,
		`{"event":"up","robot":"a","version":1}`:   io.EOF,
		`{"robot":{"name":"a"},"version":2}`:       recording.ErrVersion,
		`{"event":"up","robot":"a","version":"x"}`: recording.ErrVersion,
	} {
		check("log with "+event, []byte("## callboard "+event+"\n"), want)
		check("MCAP with "+event, asMCAP(event, ""), want)
	}
	check("newer channel", asMCAP(plain, "2"), recording.ErrVersion)
}
