package store

import (
	"encoding/binary"

	"callboard/bridge/overlay/api"
	"callboard/player"
)

// A reading's trial is stored as one more Player message after those of the reading.
const (
	trialSubtype = 250 // of an acknowledgement; Player has none such
	trialSize    = 4
)

// trialMessage returns the message that stores a reading's trial, or nil if that is 0.
func trialMessage(r *api.Reading) []byte {
	if r.Trial == 0 {
		return nil
	}
	h := player.Header{Type: player.Ack, Subtype: trialSubtype, Timestamp: r.Time, Size: trialSize}
	if len(r.Messages) >= player.HeaderSize {
		first, _ := player.ParseHeader(r.Messages) // its address is valid even if its size is not
		h.Addr = first.Addr
	}
	message := h.Append(make([]byte, 0, player.HeaderSize+trialSize))
	return binary.BigEndian.AppendUint32(message, r.Trial)
}

// cutTrial separates stored messages into those of the reading, and its trial.
func cutTrial(stored []byte) (messages []byte, trial uint32) {
	all, err := player.SplitMessages(stored)
	if err != nil || len(all) == 0 {
		return stored, 0
	}
	last := all[len(all)-1]
	if last.Type != player.Ack || last.Subtype != trialSubtype || last.Size != trialSize {
		return stored, 0
	}
	if len(all) > 1 {
		messages = stored[:len(stored)-player.HeaderSize-trialSize]
	}
	return messages, binary.BigEndian.Uint32(last.Body)
}
