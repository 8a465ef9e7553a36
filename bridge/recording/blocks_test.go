package recording_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
)

// toldByBlocks reads a run by blocks and writes down what comes.
func toldByBlocks(t *testing.T, f *recording.File, o recording.BlockOptions) (out []string) {
	t.Helper()
	blocks, err := f.Blocks(o)
	if err != nil {
		t.Fatal(err)
	}
	defer blocks.Close()
	for b := new(recording.Block); ; {
		if err := blocks.Next(b); err == io.EOF {
			return out
		} else if err != nil {
			t.Fatal(err)
		}
		b.Parse()
		blocks.Records(b, func(rec *recording.Record, p *problem.Problem) {
			if p != nil {
				out = append(out, p.Error())
			} else {
				out = append(out, line(rec))
			}
		})
	}
}

// Blocks return what the Reader returns, of logs and of MCAP files.
func TestBlocksAsReader(t *testing.T) {
	names, err := filepath.Glob("../../testdata/logs/*.log")
	if err != nil || len(names) != 4 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		golden := open(t, name, text)
		for what, f := range map[string]*recording.File{
			"golden":  golden,
			"faulty":  open(t, name, []byte(strings.ReplaceAll(string(text), "7 ", "x "))),
			"events":  open(t, "events.log", logOf(t, golden)),
			"mcap":    open(t, "x.mcap", mcapOf(t, golden, recording.MCAPConfig{})),
			"cut":     open(t, "x.mcap", mcapOf(t, golden, recording.MCAPConfig{})[:40_000]),
			"rotated": open(t, "x.log", append(logOf(t, golden), logOf(t, golden)...)),
		} {
			want := told(t, f, recording.Options{})
			if diff := cmp.Diff(want, toldByBlocks(t, f, recording.BlockOptions{})); diff != "" {
				t.Errorf("%s, %s: %s", name, what, diff)
			}
			if len(want) < 10 {
				t.Errorf("%s, %s: %d records", name, what, len(want))
			}
		}
	}
}

// What is not chosen is passed over, or comes without payload, unless that
// tells geometry.
func TestBlocksChoose(t *testing.T) {
	text, err := os.ReadFile("../../testdata/logs/alpha-ranger.log")
	if err != nil {
		t.Fatal(err)
	}
	golden := open(t, "alpha.log", text)
	choose := func(i player.Interface) recording.Choice {
		switch i {
		case player.InterfacePosition2D:
			return recording.Whole
		case player.InterfaceRanger:
			return recording.HeaderOnly
		}
		return recording.Nothing
	}
	for _, f := range []*recording.File{golden, open(t, "x.mcap", mcapOf(t, golden, recording.MCAPConfig{}))} {
		whole, headers, others, elements := 0, 0, 0, 0
		blocks, err := f.Blocks(recording.BlockOptions{Choose: choose})
		if err != nil {
			t.Fatal(err)
		}
		b := new(recording.Block)
		for blocks.Next(b) == nil {
			b.Parse()
			blocks.Records(b, func(rec *recording.Record, p *problem.Problem) {
				switch {
				case p != nil:
					t.Error(p)
				case rec.Kind != recording.Data:
				case rec.Header.Interf == player.InterfacePosition2D && rec.Payload != nil:
					whole++
				case rec.Header.Interf == player.InterfaceRanger && rec.Payload == nil:
					headers++
					if rec.Device.Geometry != nil {
						elements = max(elements, len(rec.Device.Geometry.Elements))
					}
				default:
					others++
				}
			})
		}
		blocks.Close()
		if whole < 50 || headers < 50 || others != 0 || elements != 8 {
			t.Errorf("%s: %d whole, %d headers, %d others, %d elements", f.Name(), whole, headers, others, elements)
		}
	}
}
