package mainjob

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/testing/commandtest"
)

func threeParts(t *testing.T, name string) *partedRecording {
	p := newPartedRecording(t, name, "lab/a")
	p.steps(1, 10, 0)
	p.rotate()
	p.steps(11, 20, 0)
	p.rotate()
	p.steps(21, 30, 0)
	p.end()
	return p
}

// moveParts moves the parts to another folder, under a new name, and compresses them if there is an ending for that.
func (p *partedRecording) moveParts(folder, name, compression string) (paths []string) {
	for i, path := range p.paths {
		data, err := os.ReadFile(path)
		p.must(err)
		if compression != "" { // readers go by the content, so gzip serves for any ending
			var packed bytes.Buffer
			z := gzip.NewWriter(&packed)
			_, err = z.Write(data)
			p.must(err)
			p.must(z.Close())
			data = packed.Bytes()
		}
		paths = append(paths, filepath.Join(folder, recording.PartName(name, i+1)+compression))
		p.must(os.WriteFile(paths[i], data, 0o600))
	}
	return paths
}

func TestEvidenceOfCompressedFirstPart(t *testing.T) {
	parts := threeParts(t, "day.mcap").moveParts(t.TempDir(), "day.mcap", ".gz")
	expectQuery(t, parts, neverStalls, `^0 pass .*100 %.*\n$`)
	for _, later := range parts[1:] {
		if err := os.Remove(later); err != nil {
			t.Fatal(err)
		}
	}
	expectQuery(t, parts[:1], neverStalls, `^1 error .*continues in \S*day-2.mcap`)
}

func TestEvidenceOfMovedParts(t *testing.T) {
	const passes = `^0 pass .*100 %\)\n$`
	for _, format := range []string{".log", ".mcap"} {
		p := threeParts(t, "day"+format)
		folder := t.TempDir()
		expectQuery(t, p.moveParts(folder, "day"+format, ".zstd"), neverStalls, passes)

		folder = t.TempDir()
		monday := p.moveParts(folder, "monday"+format, "")
		tuesday := p.moveParts(folder, "tuesday"+format, "")
		expectQuery(t, monday, neverStalls, passes)
		expectQuery(t, monday[:1], neverStalls, `^1 error .*continues in \S*monday-2`)
		expectQuery(t, []string{monday[0], monday[2]}, neverStalls, `^1 error`)
		expectQuery(t, []string{monday[0], tuesday[1], tuesday[2]}, neverStalls, `^1 error`)

		here, err := os.Getwd()
		p.must(err)
		if relative, err := filepath.Rel(here, p.paths[1]); err == nil { // there is none across drives
			expectQuery(t, []string{p.paths[0], relative, p.paths[2]}, neverStalls, passes)
		}
	}
}

func TestEvidenceBesideFailedRecording(t *testing.T) {
	for _, name := range []string{"trial.log", "trial.mcap", "old.log"} {
		p := newPartedRecording(t, name, "lab/a")
		p.steps(1, 50, 0)
		files := p.end()
		failed := newPartedRecording(t, name)
		failed.noAnswer("lab", "a")
		p.must(os.Rename(failed.end()[0], recording.PartName(p.name, 2)))
		expectQuery(t, files, neverStalls, `^0 pass .*100 %.*\n$`)
	}
}

func TestEvidenceOfFirstPartInCheck(t *testing.T) {
	for _, name := range []string{"day.log", "day.mcap"} {
		parts := threeParts(t, name).paths
		_, stdout, stderr := commandtest.RunProgram(t.Context(), "check", parts[0])
		if output := stdout + stderr; !strings.Contains(output, "continues in "+parts[1]) || strings.Contains(output, "all is well") {
			t.Errorf("check of the first part:\n%s", output)
		}
	}
}

func TestEvidenceOfPartsInWhy(t *testing.T) {
	for _, name := range []string{"day.log", "day.mcap", "old.log"} {
		parts := threeParts(t, name).paths
		for _, c := range []struct{ file, at, want string }{
			{parts[0], "@0.5", "continues in " + parts[1]},
			{parts[0], "@2.5", "continues in " + parts[1]},
			{parts[1], "@1.5", "begins before this part, in " + parts[0]},
			{parts[1], "@3.5", "continues in " + parts[2]},
		} {
			_, stdout, stderr := commandtest.RunProgram(t.Context(), "why", "a", "position.stall", "--file", c.file, "--at", c.at)
			if !strings.Contains(stderr, c.want) {
				t.Errorf("%s at %s: want %q, got\n%s%s", c.file, c.at, c.want, stdout, stderr)
			}
		}
	}
}
