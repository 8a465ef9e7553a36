package messages

import (
	"fmt"
	"strconv"

	"callboard/internal/sorting"
)

// CommandFromJSON is FromJSON for a message that commands a robot. It refuses null where
// zero would change the command, because JavaScript writes NaN and infinity as null.
// A field that is left out is still zero.
func (t *Type) CommandFromJSON(text []byte, now Stamp) (Message, error) {
	return t.fromJSON(text, jsonReader{now: now, command: true})
}

// checkNull returns an error if v, which was given, is a null that a command must not have.
// Clients such as roslibpy send null for the unset parts of a header.
func (r *jsonReader) checkNull(kind string, v any, at string) error {
	switch {
	case v != nil || !r.command || kind == "std_msgs/Header" || kind == "actionlib_msgs/GoalID":
	case kind == "float32" || kind == "float64":
		return wrong(at, "a finite number (JSON has null for NaN and infinity)", v)
	case kind == "bool":
		return wrong(at, "true or false", v)
	case types[kind] != nil:
		return wrong(at, "an object ("+kind+")", v)
	}
	return nil
}

// CheckFinite returns an error that names the first NaN or infinity in the message.
func (m Message) CheckFinite() error { return checkFinite(m, "") }

func checkFinite(v any, at string) error {
	switch v := v.(type) {
	case float64:
		if !Finite(v) {
			return fmt.Errorf("%s: %v; expected a finite number", at, v)
		}
	case Message:
		for _, name := range sorting.Keys(v) {
			if err := checkFinite(v[name], join(at, name)); err != nil {
				return err
			}
		}
	case []any:
		for i, one := range v {
			if err := checkFinite(one, at+"["+strconv.Itoa(i)+"]"); err != nil {
				return err
			}
		}
	}
	return nil
}
