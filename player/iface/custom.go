package iface

import "callboard/player"

// DataCustomFields is the only subtype of the custom interface, Callboard's extension
// for published readings.
const DataCustomFields uint8 = 1

// The types of a CustomField.
const (
	CustomNumber uint8 = 1
	CustomBool   uint8 = 2
	CustomText   uint8 = 3
)

// Limits of a CustomData.
const (
	MaxCustomFields = 64
	MaxCustomName   = 64  // bytes
	MaxCustomText   = 256 // bytes
)

// CustomData is a reading made of named values.
type CustomData struct {
	Fields []CustomField
}

// CustomField is one named value. Its strings have no terminating NUL.
type CustomField struct {
	Name   string
	Type   uint8
	Number float64 // of a boolean: 1 or 0
	Text   string
}

// ValidCustomName reports whether a field may have a name: an identifier other than
// time and index, which every reading has.
func ValidCustomName(name string) bool {
	for i, c := range name {
		if !(c == '_' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || i > 0 && '0' <= c && c <= '9') {
			return false
		}
	}
	return name != "" && len(name) <= MaxCustomName && name != "time" && name != "index"
}

var customMessages = []entry{
	{player.Data, DataCustomFields, "FIELDS", body[CustomData]},
}
