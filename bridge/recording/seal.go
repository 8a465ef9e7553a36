package recording

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"

	"callboard/internal/problem"
	"callboard/player/playerlog"
)

// A sealed log has its lines between two remarks. Without them, a log that was cut would look complete.
const (
	sealBegin = "## callboard-begin "
	sealEnd   = "## callboard-end "
)

// sealHead is the number of lines within which a seal begins.
const sealHead = 64

// lineSum counts lines, and has their checksum without the line ends.
type lineSum struct {
	Lines int64  `json:"lines,omitempty"`
	CRC   uint32 `json:"crc32,omitempty"`
}

func (s *lineSum) add(lines []byte) {
	for line := range bytes.Lines(lines) {
		s.Lines++
		s.CRC = crc32.Update(s.CRC, crc32.IEEETable, bytes.TrimRight(line, "\r\n"))
	}
}

// sealRemark is the JSON of either remark.
type sealRemark struct {
	Part
	lineSum
}

// writeRemark writes a line of JSON that Player's reader ignores.
func (l *LogWriter) writeRemark(mark string, remark any) error {
	text, err := json.Marshal(remark)
	if err != nil {
		return err
	}
	// Player's reader takes a remark of four words for a version.
	text = bytes.ReplaceAll(text, []byte(" "), []byte(`\u0020`))
	_, err = fmt.Fprintf(&l.out, "%s%s\n", mark, text)
	return l.told(err)
}

func (l *LogWriter) endSeal() error {
	sum := l.out.sum
	if sum == nil {
		return nil
	}
	l.out.sum = nil
	return l.writeRemark(sealEnd, sealRemark{Part: Part{Next: l.next}, lineSum: *sum})
}

// sealState is what the seal of a log says about it. It is zero without a seal.
type sealState struct {
	part     Part
	isSealed bool
	problem  *problem.Problem // nil if the lines are those that were written
	isCut    bool             // a remark of the seal is missing
	written  int64            // lines
	removed  int64            // of those
}

// parseSeal reports whether a line is an intact remark of a seal.
func parseSeal(line []byte, mark string) (remark sealRemark, ok bool) {
	if text, found := bytes.CutPrefix(line, []byte(mark)); found {
		parsed := new(sealRemark)
		ok = json.Unmarshal(text, parsed) == nil
		remark = *parsed
	}
	return remark, ok
}

// readSeal verifies the seals of a log, which has several if logs were concatenated.
func (f *File) readSeal() (state sealState) {
	if f.format != Log {
		return state
	}
	in, err := f.stream()
	if err != nil {
		return state // reading reports it
	}
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 64<<10), playerlog.MaxLine+2)
	var sum *lineSum // nil outside a seal
	isChanged := false
	for number := 0; (state.isSealed || number < sealHead) && lines.Scan(); number++ {
		line := lines.Bytes()
		if begin, ok := parseSeal(line, sealBegin); ok {
			if !state.isSealed {
				state.part.Previous = begin.Previous
			}
			state.isSealed = true
			state.isCut = state.isCut || sum != nil
			sum = &lineSum{}
		} else if end, ok := parseSeal(line, sealEnd); ok && sum != nil {
			state.part.Next = end.Next
			state.written += end.Lines
			state.removed += max(0, end.Lines-sum.Lines)
			isChanged = isChanged || *sum != end.lineSum
			sum = nil
		} else if sum != nil {
			sum.add(line)
		}
	}
	state.isCut = state.isCut || sum != nil || !state.isSealed && f.endsWithSeal()
	switch {
	case state.isCut:
		state.problem = f.warning("the log lacks its beginning or end; it was cut, or its recorder has not finished")
	case state.removed > 0:
		state.problem = f.warning(fmt.Sprintf("the log lacks %d of its %d lines", state.removed, state.written))
	case isChanged:
		state.problem = f.warning("the log has changed since it was recorded: its checksum differs")
	}
	return state
}

// endsWithSeal reports whether an uncompressed log has the end of a seal in its last bytes.
func (f *File) endsWithSeal() bool {
	const tailSize = 1024
	tail, err := io.ReadAll(io.NewSectionReader(f.r, max(0, f.size-tailSize), tailSize))
	return err == nil && bytes.Contains(tail, []byte(sealEnd))
}

// correct adds what only the seal shows to the damage that reading has found.
func (s sealState) correct(d Damage) Damage {
	if s.problem == nil {
		return d
	}
	isUnexplained := d.First == nil && s.removed == 0
	if s.isCut || isUnexplained {
		d.First = s.problem
		d.Unknown = true
	}
	d.First = cmp.Or(d.First, s.problem)
	d.Missing = max(d.Missing, float64(s.removed)/float64(max(s.written, 1)))
	return d
}

func (f *File) warning(message string) *problem.Problem {
	return &problem.Problem{Place: problem.Place{File: f.name}, Warning: true, Message: message}
}
