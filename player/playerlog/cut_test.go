package playerlog_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/internal/problem"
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

// Wherever a line of real Player is cut, the result is the whole message or the end of the log.
func TestCutLineIsWholeOrDamage(t *testing.T) {
	files, err := filepath.Glob(logs + "/*.log")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	seen := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			whole, err := reader(t, file, strings.NewReader(line)).Next()
			if err != nil || whole.Odd != nil || seen[whole.Header.String()] {
				continue
			}
			seen[whole.Header.String()] = true
			want := fmt.Sprintf("%+v", whole.Payload)
			for length := max(1, len(line)-300); length < len(line); length++ {
				read, err := reader(t, file, strings.NewReader(line[:length])).Next()
				if p, ok := errors.AsType[*problem.Problem](err); ok && p.Ends {
					continue
				}
				if err != nil || fmt.Sprintf("%+v", read.Payload) != want {
					t.Errorf("%q gives %+v and %v", line[:length], read, err)
				}
			}
		}
	}
}
