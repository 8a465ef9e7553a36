package api

import (
	"slices"

	"callboard/subscribe/protocol"
)

// Unpacker converts messages and records for a broker of 0.8, which does not know packed objects.
// It never changes its argument. Messages that share a reading also share its conversion.
// The zero value is ready to use.
type Unpacker struct {
	readings map[*Reading]*Reading
}

// Messages returns the messages without packed objects.
func (u *Unpacker) Messages(all []Message) []Message {
	all = slices.Clone(all)
	for i, m := range all {
		all[i] = u.convert(m)
	}
	return all
}

func (u *Unpacker) convert(message Message) Message {
	switch m := message.(type) {
	case *NotifyMessage:
		hits := slices.Clone(m.Hits)
		for i := range hits {
			hits[i].Names = unpackNames(hits[i].Names)
		}
		return &NotifyMessage{Reading: u.reading(m.Reading), Hits: hits}
	case *ReplayMessage:
		replay := *m
		replay.Items = slices.Clone(m.Items)
		for i, item := range m.Items {
			replay.Items[i] = u.item(item)
		}
		return &replay
	case *RoutedMessage:
		routed := *m
		routed.Body = u.body(m.Body)
		return &routed
	}
	return message
}

func (u *Unpacker) body(body RegistryMessage) RegistryMessage {
	switch m := body.(type) {
	case *Salvaged:
		return &Salvaged{Key: m.Key, Item: u.item(m.Item)}
	case *Recalled:
		recalled := *m
		recalled.States = slices.Clone(m.States)
		for i, state := range m.States {
			recalled.States[i].Reading = u.reading(state.Reading)
			recalled.States[i].Values = protocol.Unpack(state.Values)
		}
		return &recalled
	}
	return body
}

// Record returns the record without packed objects.
func (u *Unpacker) Record(record Record) Record {
	switch r := record.(type) {
	case *GivenRecord:
		hits := slices.Clone(r.Hits)
		for i := range hits {
			hits[i].Names = unpackNames(hits[i].Names)
		}
		return &GivenRecord{Reading: u.reading(r.Reading), At: r.At, Hits: hits}
	case *StateRecord:
		state := *r
		state.Reading = u.reading(r.Reading)
		state.Values = protocol.Unpack(r.Values)
		return &state
	}
	return record
}

func (u *Unpacker) item(item Item) Item {
	item.Reading = u.reading(item.Reading)
	item.Names = unpackNames(item.Names)
	return item
}

func (u *Unpacker) reading(r *Reading) *Reading {
	if r == nil || !protocol.IsPacked(r.JSON) {
		return r
	}
	if u.readings == nil {
		u.readings = map[*Reading]*Reading{}
	}
	if u.readings[r] == nil { // field by field, because the overlay may be changing the private ones
		u.readings[r] = &Reading{
			Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: protocol.Unpack(r.JSON),
			Messages: r.Messages, Arrived: r.Arrived, Turn: r.Turn, Roster: r.Roster, Trial: r.Trial,
		}
	}
	return u.readings[r]
}

func unpackNames(names []protocol.Matched) []protocol.Matched {
	if !slices.ContainsFunc(names, func(m protocol.Matched) bool { return protocol.IsPacked(m.Values) }) {
		return names
	}
	names = slices.Clone(names)
	for i := range names {
		names[i].Values = protocol.Unpack(names[i].Values)
	}
	return names
}
