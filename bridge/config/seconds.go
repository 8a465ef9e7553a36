package config

import "time"

// seconds reads a time: a number of seconds, or a string with a unit, as flags take it.
func (t *table) seconds(key string, into *float64) {
	v, path, ok := t.get(key)
	if !ok {
		return
	}
	if seconds, isTime := asSeconds(v); isTime {
		*into = seconds
	} else {
		t.wrong(path, v, `a number of seconds, or a time with a unit, such as "2s"`)
	}
}

func asSeconds(v any) (float64, bool) {
	text, isText := v.(string)
	if !isText {
		return asFloat(v)
	}
	duration, err := time.ParseDuration(text)
	return duration.Seconds(), err == nil
}
