// Package readingtext parses the input of callboard publish.
package readingtext

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	callboard "callboard/clients/go"
	"callboard/internal/charset"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// Line is a reading, or the reason why a line has none.
type Line struct {
	Number  int // from 1
	Reading callboard.Reading
	Err     error
}

var errTooLong = errors.New("the line is longer than 1 MiB")

// Lines parses JSON lines as they arrive, and skips blank ones. A line overrides the
// defaults. A read error is the last line.
func Lines(input io.Reader, defaults callboard.Reading) iter.Seq[Line] {
	return func(yield func(Line) bool) {
		lines := bufio.NewReaderSize(charset.NewReader(input), protocol.MaxMessage)
		var err error
		for number := 1; err == nil; number++ {
			var text []byte
			line := Line{Number: number}
			for text, err = lines.ReadSlice('\n'); errors.Is(err, bufio.ErrBufferFull); text, err = lines.ReadSlice('\n') {
				line.Err = errTooLong
			}
			text = bytes.TrimPrefix(text, []byte("\ufeff")) // of concatenated files
			switch {
			case err != nil && !errors.Is(err, io.EOF):
				line.Err = err
			case line.Err != nil:
			case len(bytes.TrimSpace(text)) == 0:
				continue
			default:
				line.Reading, line.Err = parseLine(text, defaults)
			}
			if !yield(line) {
				return
			}
		}
	}
}

type object map[string]json.RawMessage

// parseLine parses an object of fields, or a message that has them under "reading".
func parseLine(text []byte, r callboard.Reading) (callboard.Reading, error) {
	if !utf8.Valid(text) {
		return r, errors.New("invalid UTF-8")
	}
	if !json.Valid(text) {
		text = nullNonFinite(text)
	}
	var outer, inner object
	if err := json.Unmarshal(text, &outer); err != nil || outer == nil {
		if syntax, is := errors.AsType[*json.SyntaxError](err); is {
			return r, fmt.Errorf("%w; expected one JSON object per line", syntax)
		}
		return r, errors.New(`expected one JSON object per line, such as {"heat": 41}`)
	}
	if json.Unmarshal(outer["reading"], &inner) != nil || inner == nil {
		return withFields(r, outer)
	}
	r, err := withFields(r, inner)
	if err != nil {
		return r, err
	}
	for _, name := range sorting.Keys(outer) {
		switch name {
		case "reading", "op", "id", "source", "seq", "skipped", "subscriptions": // as in watch --json
		default:
			if err := setKey(&r, name, outer[name]); err != nil {
				return r, err
			}
		}
	}
	switch r.Interface { // as notifications name it
	case "position2d", "position3d":
		r.Interface = "position"
	case "ranger":
		r.Interface = "laser"
		if inner["nearest"] != nil {
			r.Interface = "sonar"
		}
	}
	return r, nil
}

var stringOrNonFinite = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|NaN|-?Infinity`)

// nullNonFinite replaces the NaN and Infinity that Python's json module writes.
func nullNonFinite(text []byte) []byte {
	return stringOrNonFinite.ReplaceAllFunc(text, func(match []byte) []byte {
		if match[0] == '"' || match[0] == '-' {
			return match
		}
		return []byte("null")
	})
}

// withFields sets a reading's fields. Those named time and index describe the reading.
func withFields(r callboard.Reading, fields object) (callboard.Reading, error) {
	r.Fields = make(map[string]any, len(fields))
	for name, value := range fields {
		if name != "time" && name != "index" {
			r.Fields[name] = value
		} else if err := setKey(&r, name, value); err != nil {
			return r, err
		}
	}
	return r, nil
}

func setKey(r *callboard.Reading, name string, value json.RawMessage) error {
	var into any
	expected := "a string"
	switch name {
	case "robot":
		into = &r.Robot
	case "world":
		into = &r.World
	case "interface":
		into = &r.Interface
	case "index":
		value = bytes.TrimSuffix(value, []byte(".0"))
		into, expected = &r.Index, "a whole number"
	case "time":
		r.Time = nil // the default is shared
		into, expected = &r.Time, "a number of seconds"
	default:
		return fmt.Errorf("unknown key %q; expected robot, interface, index, time, world or reading", name)
	}
	if json.Unmarshal(value, into) != nil {
		return fmt.Errorf("%s is %.40s; expected %s", name, value, expected)
	}
	return nil
}

// Arguments parses FIELD=VALUE arguments.
func Arguments(args []string, defaults callboard.Reading) (r callboard.Reading, err error) {
	fields := object{}
	for _, arg := range args {
		name, value, found := strings.Cut(arg, "=")
		if !found || name == "" {
			return r, fmt.Errorf("%q: expected FIELD=VALUE, such as heat=41", arg)
		}
		if fields[name] != nil {
			return r, fmt.Errorf("field %q is given twice", name)
		}
		if fields[name], err = parseValue(value); err != nil {
			return r, fmt.Errorf("%q: %w", arg, err)
		}
	}
	return withFields(defaults, fields)
}

var numbersWithCommas = regexp.MustCompile(`^[-+]?[\d.]+(,[-+]?[\d.]+)+$`)

// parseValue reads JSON or a number. Anything else is a string.
func parseValue(text string) (json.RawMessage, error) {
	number, err := strconv.ParseFloat(text, 64)
	switch {
	case json.Valid([]byte(text)):
		return []byte(text), nil
	case err == nil && math.IsInf(number, -1):
		return nil, errors.New("negative infinity cannot be published")
	case err == nil && (math.IsNaN(number) || math.IsInf(number, 1)):
		return []byte("null"), nil
	case err == nil:
		return json.Marshal(number)
	case numbersWithCommas.MatchString(text):
		return nil, errors.New(`ambiguous comma; write a number as 1.5, a list as [1,5] or a string as '"1,5"'`)
	}
	return json.Marshal(text)
}
