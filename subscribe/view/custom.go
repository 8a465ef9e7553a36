package view

import (
	"strconv"

	"callboard/player"
	"callboard/player/iface"
)

// Custom is a published reading whose fields the publisher names.
type Custom struct {
	Stamp

	fields []iface.CustomField
}

func (c *Custom) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.CustomData)
	if !ok || len(d.Fields) > iface.MaxCustomFields {
		return false
	}
	c.fields = c.fields[:0]
	for _, f := range d.Fields { // a recording may hold anything
		if iface.ValidCustomName(f.Name) {
			f.Text = f.Text[:min(len(f.Text), iface.MaxCustomText)]
			c.fields = append(c.fields, f)
		}
	}
	return true
}

// Field returns a field by name. A missing field has type 0.
func (c *Custom) Field(name string) iface.CustomField {
	for i := range c.fields {
		if c.fields[i].Name == name {
			return c.fields[i]
		}
	}
	return iface.CustomField{}
}

// AppendCustomValue appends a field's value as text for protocol.Seal; null if it is missing.
func AppendCustomValue(dst []byte, f iface.CustomField) []byte {
	switch f.Type {
	case iface.CustomNumber:
		return AppendFloat(dst, f.Number)
	case iface.CustomBool:
		return strconv.AppendBool(dst, f.Number != 0)
	case iface.CustomText:
		return AppendString(dst, f.Text)
	}
	return append(dst, "null"...)
}

// appendFields appends the fields as further members of a JSON object.
func (c *Custom) appendFields(dst []byte) []byte {
	for _, f := range c.fields {
		dst = AppendCustomValue(append(AppendString(append(dst, ','), f.Name), ':'), f)
	}
	return dst
}

// Names yields the names of the fields.
func (c *Custom) Names(yield func(string) bool) {
	for i := range c.fields {
		if !yield(c.fields[i].Name) {
			return
		}
	}
}
