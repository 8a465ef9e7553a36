package link

import (
	"encoding/binary"
	"fmt"
	"time"
)

const (
	receiptBytes = 8
	// receiptWeight is about what a receipt that waits for the writer takes in memory.
	receiptWeight = 128
)

// age returns the time on the session's clock.
func (s *session) age() time.Duration { return time.Since(s.since) }

// answerMark sends the receipt for a mark that has just arrived.
func (s *session) answerMark() {
	piece := binary.BigEndian.AppendUint64(beginPiece(nil, pieceReceipt), uint64(s.age().Microseconds()))
	s.enqueue(outgoing{piece: endPiece(piece, 0), weight: receiptWeight})
}

// takeReceipt passes the content of a pieceReceipt to the writer, which has the window.
func (s *session) takeReceipt(content []byte) error {
	if len(content) != receiptBytes {
		return fmt.Errorf("a receipt of %d bytes; expected %d", len(content), receiptBytes)
	}
	arrivedAt := time.Duration(binary.BigEndian.Uint64(content)) * time.Microsecond
	s.enqueue(outgoing{receipt: &receipt{arrivedAt: arrivedAt, receivedAt: s.age()}, weight: receiptWeight})
	return nil
}

// receipt says that the oldest mark in flight has arrived.
type receipt struct {
	arrivedAt  time.Duration // the mark, on the neighbour's clock
	receivedAt time.Duration // the receipt
}
