package cmdclient

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"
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
			fields = append(fields, n.Values(s.Values)...)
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
	return append(fields, n.summary(e.Reading)...)
}

// summary lists a reading's first scalars that are not dull, and then its corrections.
func (n *NotificationPrinter) summary(reading []byte) []string {
	fields := make([]string, 0, shownValues)
	isScan := bytes.HasPrefix(reading, []byte(`{"ranges":`))
	if isScan {
		reading = withoutBeams(reading)
	}
	var found corrections
	isValid := protocol.Members(reading, func(name string, value []byte) {
		found.read(name, value)
		isScalar := value[0] != '[' && value[0] != '{'
		isDull := slices.Contains(dull, name) || isScan && slices.Contains(dullOfRanges, name)
		if isScalar && !isDull && len(fields) < shownValues {
			fields = append(fields, n.quotedField(name, value))
		}
	})
	if !isValid || found.hasWrongType {
		return fields
	}
	return n.appendCorrections(fields, &found, isScan)
}

// withoutBeams drops the lists of numbers that a scan begins with. A line does not show them,
// and parsing them would take most of its time.
func withoutBeams(scan []byte) []byte {
	members := scan[1:]
	for _, start := range []string{`"ranges":[`, `"intensities":[`} {
		if !bytes.HasPrefix(members, []byte(start)) {
			break
		}
		if _, rest, hasMore := bytes.Cut(members, []byte("],")); hasMore {
			members = rest
		}
	}
	return slices.Concat(scan[:1], members)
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

// Values lists an object's values as name=value, in their order.
func (n *NotificationPrinter) Values(object []byte) []string {
	var fields []string
	for name, value := range Members(object) {
		fields = append(fields, n.quotedField(name, value))
	}
	return fields
}

// quotedField is like field, but quotes a name that contains a blank.
func (n *NotificationPrinter) quotedField(name string, value []byte) string {
	if strings.ContainsAny(name, " \t") {
		name = strconv.Quote(name)
	}
	return n.field(name, value)
}

// corrections are the values of a reading that are shown only when they add
// something: the direction of a turned scanner, invalid ranges, and a pose that
// differs from odometry.
type corrections struct {
	bearing      float64
	invalid      float64
	direction    float64
	hasDirection bool
	pose         *struct{ X, Y, Yaw float64 }
	hasWrongType bool
}

// read decodes a member of a reading if it is one of the corrections.
func (c *corrections) read(name string, value []byte) {
	switch {
	case strings.EqualFold(name, "bearing"):
		c.bearing, _ = c.parseNumber(value)
	case strings.EqualFold(name, "invalid"):
		c.invalid, _ = c.parseNumber(value)
	case strings.EqualFold(name, "direction"):
		c.direction, c.hasDirection = c.parseNumber(value)
	case strings.EqualFold(name, "pose"):
		if json.Unmarshal(value, &c.pose) != nil {
			c.hasWrongType = true
		}
	}
}

// parseNumber reports false for null, and for a value of another type.
func (c *corrections) parseNumber(value []byte) (float64, bool) {
	if string(value) == "null" {
		return 0, false
	}
	number, err := strconv.ParseFloat(string(value), 64)
	if err != nil {
		c.hasWrongType = true
	}
	return number, err == nil
}

func (n *NotificationPrinter) appendCorrections(fields []string, c *corrections, isScan bool) []string {
	add := func(name string, v float64) { fields = append(fields, n.Dim(name+"=")+phrase.Number(v)) }
	isTurned := c.hasDirection && c.direction != c.bearing && phrase.Number(c.direction) != phrase.Number(c.bearing)
	if isScan && isTurned {
		add("direction", c.direction)
	}
	if isScan && c.invalid > 0 {
		add("invalid", c.invalid)
	}
	if c.pose != nil {
		add("pose.x", c.pose.X)
		add("pose.y", c.pose.Y)
		add("pose.yaw", c.pose.Yaw)
	}
	return fields
}

// Members walks a JSON object in its order. The values are parts of object, not copies.
func Members(object []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		wantsMore := true
		protocol.Members(object, func(name string, value []byte) {
			if wantsMore {
				wantsMore = yield(name, value)
			}
		})
	}
}

// short words a JSON value for a line: numbers with three decimals at most,
// of lists the first values.
func short(value []byte) string {
	if value[0] == '-' || '0' <= value[0] && value[0] <= '9' {
		if number, err := strconv.ParseFloat(string(value), 64); err == nil {
			return phrase.Number(number)
		}
	}
	if value[0] == '[' {
		return shortList(value)
	}
	var v any
	if json.Unmarshal(value, &v) != nil {
		return string(value)
	}
	switch v := v.(type) {
	case float64:
		return phrase.Number(v)
	case string:
		return shortString(v)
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
func shortList(list []byte) string {
	const maxShown = 5
	var shown []string
	count := 0
	protocol.Elements(list, func(element []byte) {
		count++
		if count <= maxShown+1 {
			shown = append(shown, short(element))
		}
	})
	if count > maxShown+1 {
		shown[maxShown] = fmt.Sprintf("… %d", count)
	}
	return "[" + strings.Join(shown, " ") + "]"
}
