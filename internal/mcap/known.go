package mcap

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// maxKnown is how many bytes the schemas and channels of a file may take.
const maxKnown = 64 << 20

// errNoSchema ends the error for a channel whose schema is missing.
var errNoSchema = errors.New("which the file has not defined")

// channelSet is a set of channel IDs. It is consulted for each message, where a map is too slow.
type channelSet []bool

func (s channelSet) has(id uint16) bool { return int(id) < len(s) && s[id] }

func (s *channelSet) add(id uint16) {
	for len(*s) <= int(id) {
		*s = append(*s, false)
	}
	(*s)[id] = true
}

// known is the schemas and channels that a file has told of.
type known struct {
	schemas  map[uint16]*Schema
	channels map[uint16]*Channel
	defined  channelSet // the keys of channels
	size     int        // bytes
}

func newKnown() known {
	return known{schemas: map[uint16]*Schema{}, channels: map[uint16]*Channel{}}
}

func (k *known) clone() known {
	return known{schemas: maps.Clone(k.schemas), channels: maps.Clone(k.channels), defined: slices.Clone(k.defined), size: k.size}
}

// addSchema takes a schema; what is told again must be the same.
func (k *known) addSchema(s *Schema, size int) error {
	if old := k.schemas[s.ID]; old != nil {
		if old.Name != s.Name || old.Encoding != s.Encoding || string(old.Data) != string(s.Data) {
			return fmt.Errorf("schema %d is %q and was %q before, expected one meaning for each id", s.ID, s.Name, old.Name)
		}
		return nil
	}
	if k.size += size; k.size > maxKnown {
		return fmt.Errorf("the schemas and channels take more than %d bytes", maxKnown)
	}
	k.schemas[s.ID] = s
	return nil
}

// addChannel takes a channel; what is told again must be the same.
func (k *known) addChannel(c *Channel, size int) error {
	if old := k.channels[c.ID]; old != nil {
		if old.Topic != c.Topic || old.Encoding != c.Encoding || old.SchemaID != c.SchemaID {
			return fmt.Errorf("channel %d is %q and was %q before, expected one meaning for each id", c.ID, c.Topic, old.Topic)
		}
		return nil
	}
	if c.SchemaID != 0 && k.schemas[c.SchemaID] == nil {
		return fmt.Errorf("channel %q has schema %d, %w", c.Topic, c.SchemaID, errNoSchema)
	}
	if k.size += size; k.size > maxKnown {
		return fmt.Errorf("the schemas and channels take more than %d bytes", maxKnown)
	}
	k.channels[c.ID] = c
	k.defined.add(c.ID)
	return nil
}
