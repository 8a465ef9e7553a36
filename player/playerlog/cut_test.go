package playerlog_test

import (
	"io"
	"strings"
	"testing"

	"callboard/player/playerlog"
)

func TestCutNumberIsNoReading(t *testing.T) {
	const line = "1.000 16777343 6665 ranger 00 001 001 0002 1.500 9613\n"
	for length := 1; length <= len(line); length++ {
		config := func() playerlog.ReaderConfig { return playerlog.ReaderConfig{R: strings.NewReader(line[:length])} }
		reader, err := playerlog.NewReader(config())
		if err != nil {
			t.Fatal(err)
		}
		read, err := reader.Next()
		hasReading := err == nil && read.Payload != nil
		if hasReading != (length == len(line)) || err == io.EOF {
			t.Errorf("%q: the reader gives %+v and %v", line[:length], read, err)
		}

		cutter, err := playerlog.NewCutter(config())
		if err != nil {
			t.Fatal(err)
		}
		var block playerlog.Block
		if err := cutter.Next(&block); err != nil {
			t.Fatal(err)
		}
		block.Parse(nil)
		if messages := block.Messages(); (len(messages) > 0 && messages[0].Payload != nil) != hasReading {
			t.Errorf("%q: a block gives %+v", line[:length], messages)
		}
	}
}
