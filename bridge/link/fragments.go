package link

import (
	"encoding/binary"
	"fmt"

	"callboard/bridge/link/sendqueue"
)

const (
	// fragmentPieceBytes is the length of a pieceFragment: the transfer's number, and 1 if it ends.
	fragmentPieceBytes = 5
	// transferBytes is about what an open transfer takes in memory beside its data.
	transferBytes = 64
)

func appendFragmentPiece(b []byte, f *sendqueue.Fragment) []byte {
	start := len(b)
	b = binary.BigEndian.AppendUint32(beginPiece(b, pieceFragment), f.Transfer)
	if f.IsLast {
		return endPiece(append(b, 1), start)
	}
	return endPiece(append(b, 0), start)
}

// joiner puts the fragments of long frames together.
type joiner struct {
	maxFrame int // bytes of one frame
	maxTotal int // bytes of all incomplete frames

	announced  *sendqueue.Fragment // whose data is the next frame piece
	incomplete map[uint32][]byte
	total      int
}

func newJoiner(cfg *Config) *joiner {
	return &joiner{maxFrame: cfg.MaxFrame, maxTotal: max(cfg.MaxFrame, cfg.QueueBytes), incomplete: map[uint32][]byte{}}
}

// announce takes the content of a pieceFragment.
func (j *joiner) announce(content []byte) error {
	if len(content) != fragmentPieceBytes {
		return fmt.Errorf("a fragment's header of %d bytes; expected %d", len(content), fragmentPieceBytes)
	}
	j.announced = &sendqueue.Fragment{Transfer: binary.BigEndian.Uint32(content), IsLast: content[4] != 0}
	return nil
}

func (j *joiner) awaitsData() bool { return j.announced != nil }

// add takes the data of the announced fragment, and returns the frame if that is complete.
func (j *joiner) add(data []byte) (whole []byte, isComplete bool, err error) {
	fragment := j.announced
	j.announced = nil
	sofar, isOpen := j.incomplete[fragment.Transfer]
	if !isOpen {
		j.total += transferBytes
	}
	j.total += len(data)
	if len(sofar)+len(data) > j.maxFrame {
		return nil, false, fmt.Errorf("it sent a frame of over %d bytes in fragments", j.maxFrame)
	}
	sofar = append(sofar, data...)
	if fragment.IsLast {
		delete(j.incomplete, fragment.Transfer)
		j.total -= transferBytes + len(sofar)
		return sofar, true, nil
	}
	if j.total > j.maxTotal {
		return nil, false, fmt.Errorf("it sent over %d bytes of incomplete frames", j.maxTotal)
	}
	j.incomplete[fragment.Transfer] = sofar
	return nil, false, nil
}
