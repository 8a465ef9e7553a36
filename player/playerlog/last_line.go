package playerlog

import (
	"bytes"

	"callboard/internal/problem"
)

// parseUnended is parse for a last line without a line end. Unless the line is evidently whole, the
// log was cut there. It checks unwanted payloads too, so that every reader finds the same cut.
func (r *parser) parseUnended(line *Line) (message bool, err error) {
	if r.text.left() == 0 && bytes.IndexByte(r.text.in, 0) < 0 {
		return r.parse(line)
	}
	want := r.want
	r.want = nil
	message, err = r.parse(line)
	r.want = want
	if message && !r.isWhole(line) {
		message = false
		err = r.problem(len(r.text.in), false, "the line is skipped, because it may be incomplete; expected a line end")
	}
	if p, ok := err.(*problem.Problem); ok {
		p.Ends = true
		p.Warning = true
		p.Message += "; the log ends within this line (the writer may have been interrupted)"
	}
	if message && want != nil && !want(&line.Header) {
		line.Payload = nil
		line.Odd = nil
		line.Skipped = true
	}
	return message, err
}

// isWhole reports whether the message that was just parsed has all its values, and all digits of the
// last one. A 9 may be the start of 9613, but Player's writer adds nothing to 0, or to 2.500.
func (r *parser) isWhole(line *Line) bool {
	in := r.text.in
	if r.text.odd != "" {
		return false
	}
	written := text{writing: true}
	layouts[key(line.Header.Interf, line.Header.Type, line.Header.Subtype)].do(&written, line.Payload)
	if in[len(in)-1] <= ' ' { // a cut localize line can look like one of an older Player
		return r.text.legacy || r.text.read >= written.made
	}
	out := bytes.TrimRight(written.out, " ")
	return written.made == r.text.read && written.closedAt == len(out) && bytes.Equal(lastToken(out), lastToken(in))
}

func lastToken(line []byte) []byte { return line[bytes.LastIndexAny(line, " \t")+1:] }
