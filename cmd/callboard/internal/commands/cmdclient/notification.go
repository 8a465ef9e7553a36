package cmdclient

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
)

// NotificationPrinter prints notifications, one a line.
type NotificationPrinter struct {
	env  *cmdutil.Env
	JSON bool
	IDs  bool // of the subscriptions are shown: there are several
	cmdutil.Style
	robotWidth, deviceWidth int        // columns; grow with what comes
	width                   func() int // of a terminal; nil: lines are as long as they get
}

// NewNotificationPrinter returns a printer to stdout.
func NewNotificationPrinter(env *cmdutil.Env, json bool) *NotificationPrinter {
	n := &NotificationPrinter{env: env, JSON: json, Style: cmdutil.Style{On: env.Colours(env.Stdout)}}
	if env.Terminal(env.Stdout) {
		n.width = func() int { return env.Columns(env.Stdout) } // it may be made wider
	}
	return n
}

// Print writes one notification as a line.
func (n *NotificationPrinter) Print(e *callboard.Notification) error {
	if n.JSON {
		return cmdutil.WriteLine(n.env.Stdout, e.Raw)
	}
	return cmdutil.WriteLine(safetext.Raw(n.env.Stdout), []byte(n.Line(e)))
}

// Line makes a notification's line: robot, device, time, state, values. Of these as
// many as a terminal has room for.
func (n *NotificationPrinter) Line(e *callboard.Notification) string {
	robot, device := safetext.Line(e.Robot), safetext.Line(e.Interface)+":"+strconv.Itoa(e.Index)
	if n.On { // columns, on a terminal only
		n.robotWidth = max(n.robotWidth, utf8.RuneCountInString(robot))
		n.deviceWidth = max(n.deviceWidth, len(device))
	}
	fields := []string{
		n.Bold(cmdutil.Pad(robot, n.robotWidth)),
		n.Dim(cmdutil.Pad(device, n.deviceWidth)),
		strconv.FormatFloat(e.Time, 'f', 3, 64),
	}
	selected := false
	for _, s := range e.Subscriptions {
		if n.IDs {
			fields = append(fields, n.Dim(safetext.Line(s.ID)))
		}
		if s.State != nil {
			fields = append(fields, n.Truth(*s.State))
		}
		if s.Blind {
			fields = append(fields, "(blind)")
		}
		if len(s.Values) > 0 {
			selected = true
			fields = append(fields, n.Values(s.Values, 0)...)
		}
	}
	if !selected {
		fields = append(fields, n.reading(e)...)
	}
	if n.width == nil {
		return strings.Join(fields, " ")
	}
	return fitFields(fields, n.width())
}

// field formats a JSON value as name=value, safe to print.
func (n *NotificationPrinter) field(name string, value []byte) string {
	return n.Dim(safetext.Line(name)+"=") + safetext.Line(short(value))
}

// reading lists the values that are shown of a whole reading.
func (n *NotificationPrinter) reading(e *callboard.Notification) (fields []string) {
	switch e.Interface {
	case "topic":
		return n.topicReading(e.Reading)
	case "custom":
		for name, value := range Members(e.Reading) {
			if name != "time" && name != "index" {
				fields = append(fields, n.field(name, value))
			}
		}
		return fields
	case "proximity":
		if r, ok := e.Proximity(); ok && r.Nearest.Robot != "" {
			fields = []string{
				n.Dim("nearest.robot=") + shortString(r.Nearest.Robot),
				n.Dim("nearest.distance=") + phrase.Number(r.Nearest.Distance),
				n.Dim("nearest.bearing=") + phrase.Number(r.Nearest.Bearing),
			}
		}
	}
	return slices.Concat(fields, n.Values(e.Reading, shownValues), n.corrections(e.Reading))
}

// fitFields puts fields, which may be coloured, on a line of so many characters
// (0: as long as it gets), and shows whether some are left out.
func fitFields(fields []string, width int) string {
	line, used := "", 0
	for i, field := range fields {
		length := utf8.RuneCountInString(colouring.ReplaceAllString(field, ""))
		more := 0
		if i < len(fields)-1 {
			more = 2 // a blank and that there is more
		}
		switch {
		case width > 0 && i == 0 && length+more > width:
			return phrase.Cut(colouring.ReplaceAllString(field, ""), width)
		case i == 0:
			line, used = field, length
		case width > 0 && used+1+length+more > width:
			return line + " …"
		default:
			line, used = line+" "+field, used+1+length
		}
	}
	return line
}

// colouring matches what colours text on a terminal.
var colouring = regexp.MustCompile("\x1b\\[[0-9;]*m")

// shownValues is how many of a reading's values are shown.
const shownValues = 6

// dull are values of a reading that people do not watch for, or that others
// sum up.
var dull = []string{"time", "index", "angle_min", "angle_max", "resolution", "max_range", "vx", "vy"}

// dullOfRanges are dull values of readings that are ranges before all.
var dullOfRanges = []string{"count", "max", "invalid", "direction"}

// Values lists an object's values as name=value, in their order: all of them,
// or the first most numbers, words and truths that are not dull.
func (n *NotificationPrinter) Values(object []byte, most int) []string {
	var fields []string
	ranges := bytes.HasPrefix(object, []byte(`{"ranges":`))
	for name, value := range Members(object) {
		if most > 0 {
			if len(fields) == most {
				break
			}
			if slices.Contains(dull, name) || ranges && slices.Contains(dullOfRanges, name) || len(value) == 0 || value[0] == '[' || value[0] == '{' {
				continue
			}
		}
		if strings.ContainsAny(name, " \t") {
			name = strconv.Quote(name)
		}
		fields = append(fields, n.field(name, value))
	}
	return fields
}

// corrections lists the values of a reading that are shown only when they add
// something: the direction of a turned scanner, invalid ranges, and a pose that
// differs from odometry.
func (n *NotificationPrinter) corrections(reading []byte) (fields []string) {
	var r struct {
		Bearing, Invalid float64
		Direction        *float64
		Pose             *struct{ X, Y, Yaw float64 }
	}
	if json.Unmarshal(reading, &r) != nil {
		return nil
	}
	add := func(name string, v float64) { fields = append(fields, n.Dim(name+"=")+phrase.Number(v)) }
	if bytes.HasPrefix(reading, []byte(`{"ranges":`)) {
		if r.Direction != nil && phrase.Number(*r.Direction) != phrase.Number(r.Bearing) {
			add("direction", *r.Direction)
		}
		if r.Invalid > 0 {
			add("invalid", r.Invalid)
		}
	}
	if r.Pose != nil {
		add("pose.x", r.Pose.X)
		add("pose.y", r.Pose.Y)
		add("pose.yaw", r.Pose.Yaw)
	}
	return fields
}

// Members walks a JSON object in its order.
func Members(object []byte) func(yield func(string, []byte) bool) {
	return func(yield func(string, []byte) bool) {
		d := json.NewDecoder(bytes.NewReader(object))
		if t, err := d.Token(); err != nil || t != json.Delim('{') {
			return
		}
		for d.More() {
			t, err := d.Token()
			if err != nil {
				return
			}
			name, _ := t.(string)
			var value json.RawMessage
			if d.Decode(&value) != nil || !yield(name, value) {
				return
			}
		}
	}
}

// short words a JSON value for a line: numbers with three decimals at most,
// of lists the first values.
func short(value []byte) string {
	var v any
	if json.Unmarshal(value, &v) != nil {
		return string(value)
	}
	switch v := v.(type) {
	case float64:
		return phrase.Number(v)
	case string:
		return shortString(v)
	case []any:
		return shortList(v)
	}
	var b bytes.Buffer
	if json.Compact(&b, value) != nil || b.Len() > 200 {
		return fmt.Sprintf("%.200s…", value)
	}
	return b.String()
}

// shortString quotes a string that would be ambiguous or would control the terminal.
func shortString(s string) string {
	if s == "" || strings.ContainsFunc(s, func(r rune) bool { return r == ' ' || r == '"' || !strconv.IsPrint(r) }) {
		return strconv.Quote(s)
	}
	return s
}

// shortList shows the first values of a list, and how many there are.
func shortList(list []any) string {
	const maxShown = 5
	var b strings.Builder
	b.WriteByte('[')
	for i, v := range list {
		if i > 0 {
			b.WriteByte(' ')
		}
		if i == maxShown && len(list) > maxShown+1 {
			fmt.Fprintf(&b, "… %d", len(list))
			break
		}
		text, _ := json.Marshal(v)
		b.WriteString(short(text))
	}
	b.WriteByte(']')
	return b.String()
}
