package protocol

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// A task takes six messages. They are read and written here by hand, which saves a list
// of fields and reflection. The general code decides what is right: these functions leave
// all that is unusual to it, and tests hold both against each other.

// oftenFields are the fields that request, done and ack have, as they stand in the text.
type oftenFields struct{ op, id, queue, body, ttl, key, task, source, num []byte }

// read reports whether data is an object that has no other fields, and none twice.
func (f *oftenFields) read(data []byte) bool {
	usual := true
	return members(data, func(name, value []byte) {
		var to *[]byte
		switch string(name) {
		case "op":
			to = &f.op
		case "id":
			to = &f.id
		case "queue":
			to = &f.queue
		case "body":
			to = &f.body
		case "ttl":
			to = &f.ttl
		case "key":
			to = &f.key
		case "task":
			to = &f.task
		case "source":
			to = &f.source
		case "num":
			to = &f.num
		}
		if usual = usual && to != nil && *to == nil; usual {
			*to = value
		}
	}) && usual
}

// decodeOften returns a request, done or ack that has nothing wrong with its types; nil
// for all else. data is UTF-8.
func decodeOften(data []byte) any {
	var f oftenFields
	if !f.read(data) {
		return nil
	}
	usual := true
	text := func(value []byte) string {
		if usual = usual && (value == nil || value[0] == '"'); !usual || value == nil {
			return ""
		}
		return unquote(value)
	}
	var m any
	var err error
	switch string(f.op) {
	case `"` + OpRequest + `"`:
		r := &Request{Op: OpRequest, ID: text(f.id), Queue: text(f.queue), Key: text(f.key), Body: bytes.Clone(f.body)}
		if m = r; f.ttl != nil {
			r.TTL = new(float64)
			*r.TTL, err = strconv.ParseFloat(string(f.ttl), 64)
		}
	case `"` + OpDone + `"`:
		m = &Done{Op: OpDone, Task: text(f.task), Body: bytes.Clone(f.body)}
	case `"` + OpAck + `"`:
		a := &Ack{Op: OpAck, Source: text(f.source), Key: text(f.key)}
		if m = a; f.num != nil {
			a.Num, err = strconv.ParseUint(string(f.num), 10, 64)
		}
	}
	if !usual || err != nil {
		return nil
	}
	return m
}

// appendOften appends the fields behind op of a usual message of a task, and reports
// whether m is one.
func (e encoder) appendOften(dst []byte, m any) ([]byte, bool) {
	text := func(name, value string) { dst = AppendText(append(dst, name...), value) }
	optional := func(name, value string) {
		if value != "" {
			text(name, value)
		}
	}
	body := func(name string, value []byte) {
		if len(value) > 0 {
			dst = appendObject(append(dst, name...), value, e.words)
		}
	}
	switch m := m.(type) {
	case *Request:
		if m.TTL == nil || e.words {
			return dst, false
		}
		text(`,"id":`, m.ID)
		text(`,"queue":`, m.Queue)
		body(`,"body":`, m.Body)
		dst = AppendFloat(append(dst, `,"ttl":`...), *m.TTL)
		optional(`,"key":`, m.Key)
	case *Accepted:
		text(`,"id":`, m.ID)
		text(`,"key":`, m.Key)
		dst = strconv.AppendUint(append(dst, `,"ahead":`...), m.Ahead, 10)
	case *Task:
		if m.Again || e.words {
			return dst, false
		}
		text(`,"id":`, m.ID)
		text(`,"task":`, m.Task)
		text(`,"queue":`, m.Queue)
		optional(`,"from":`, m.From)
		body(`,"body":`, m.Body)
		dst = AppendFloat(append(dst, `,"left":`...), m.Left)
	case *Done:
		if m.Error != nil || m.Progress != nil {
			return dst, false
		}
		text(`,"task":`, m.Task)
		body(`,"body":`, m.Body)
	case *Reply:
		result, is := m.Result.(*json.RawMessage)
		if !is || result == nil || len(*result) == 0 || !m.OK || m.Error != nil {
			return dst, false
		}
		text(`,"id":`, m.ID)
		optional(`,"key":`, m.Key)
		body(`,"ok":true,"result":`, *result)
	case *Ack:
		if m.Source != "" || m.Num != 0 {
			return dst, false
		}
		optional(`,"key":`, m.Key)
	default:
		return dst, false
	}
	return dst, true
}
