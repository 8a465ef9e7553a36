package link

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"callboard/bridge/link/frame"
	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
	"callboard/internal/wake"
)

// writer turns a session's frames into bytes. While the link keeps up, it writes them as they
// come. Otherwise they wait in a queue, which chooses each round.
type writer struct {
	*session
	encoder *frame.Encoder
	deflate *deflater
	plain   []byte
	out     []byte
	number  uint32 // of the last frame, on a segment

	waitingMessages *sendqueue.Queue
	pace            pace
	window          *sendqueue.Window // nil: the link keeps its order
	frameBytes      int               // of frames in out
	lastWrite       time.Time
}

func newWriter(s *session) *writer {
	w := &writer{session: s, encoder: frame.NewEncoder(), pace: newPace(), lastWrite: time.Now()}
	if s.compress {
		w.deflate = newDeflater()
	}
	w.waitingMessages = sendqueue.New(sendqueue.Config{Size: wireSize, MaxBytes: s.peer.links.cfg.QueueBytes, KeptBytes: s.keptBytes, Encode: w.encodeAlone})
	if s.peer.links.cfg.Reorder && s.segment == nil {
		w.window = sendqueue.NewWindow()
	}
	return w
}

// run sends what waits, and a heartbeat after a silence.
func (w *writer) run() error {
	defer func() { w.peer.dropped.Add(uint64(w.waitingMessages.Len())) }()
	timer := time.NewTimer(w.beat)
	defer timer.Stop()
	var frames []outgoing
	for {
		select {
		case <-w.ended:
			return net.ErrClosed
		case <-timer.C:
		case <-w.wake:
		}
		frames = w.take(frames)
		if err := w.send(frames); err != nil {
			return err
		}
		pause, err := w.sendHeartbeat()
		if err != nil {
			return err
		}
		if !w.waitingMessages.IsEmpty() {
			pause = min(pause, max(w.windowWait(), w.waitingMessages.Wait(w.age())))
		}
		if pause == 0 {
			wake.Signal(w.wake)
		} else {
			timer.Reset(pause)
		}
	}
}

// sendHeartbeat sends one if it is due, and returns the time until the next.
func (w *writer) sendHeartbeat() (pause time.Duration, err error) {
	if silence := time.Since(w.lastWrite); silence < w.beat {
		return w.beat - silence, nil
	}
	w.out = endPiece(beginPiece(w.out, pieceHeartbeat), 0)
	return w.beat, w.flush()
}

func (w *writer) hasRoomFor(bytes int) bool {
	return w.window == nil || int64(bytes) <= w.window.Room()
}

// windowWait returns how long messages must still wait for the window.
func (w *writer) windowWait() time.Duration {
	if w.window == nil || !w.window.IsFull() {
		return 0
	}
	return w.window.Wait(w.age())
}

// send writes or queues new frames, and writes one round of the queue.
func (w *writer) send(frames []outgoing) error {
	if err := w.accept(frames); err != nil {
		return err
	}
	if w.waitingMessages.IsEmpty() || w.waitingMessages.Wait(w.age()) > 0 {
		return w.flush()
	}
	if w.windowWait() > 0 {
		w.pace.noteFullWindow(time.Now())
		if err := w.appendCall(); err != nil {
			return err
		}
		return w.flush()
	}
	w.pace.noteRoom(time.Now())
	round, err := w.waitingMessages.Take(w.roundBytes())
	if err != nil {
		return err
	}
	if err := w.appendRound(round); err != nil {
		return err
	}
	if err := w.flush(); err != nil {
		return err
	}
	w.queued.Store(int64(w.waitingMessages.Bytes()))
	if !w.waitingMessages.IsEmpty() {
		w.pace.noteBacklog(round.Bytes())
	}
	return nil
}

// accept takes new frames. After an error, the others are dropped and counted.
func (w *writer) accept(frames []outgoing) (err error) {
	isSporadic := len(frames) == 1 && !w.pace.hasBlocked && w.hasRoomFor(frames[0].weight)
	fitsRound := isSporadic || totalWeight(frames) <= w.pace.roundBytes
	for i := range frames {
		o := &frames[i]
		if w.window != nil && slices.ContainsFunc(o.messages, sendqueue.IsCommand) {
			w.window.NoteCommand(w.age())
		}
		switch {
		case err != nil:
			w.peer.dropped.Add(uint64(len(o.messages) + o.count))
		case o.piece != nil:
			w.out = append(w.out, o.piece...)
		case o.receipt != nil:
			err = w.confirm(o.receipt)
		case o.plain != nil:
			err = w.appendWritten(o)
		case !w.peer.links.cfg.Reorder:
			err = w.appendParts(o.messages)
		case w.waitingMessages.IsEmpty() && (fitsRound || w.pace.isFast()) && !isLong(o) && w.windowWait() == 0:
			err = w.appendFrame(o.messages)
		default:
			err = w.addToQueue(o.messages)
		}
		w.release(o.reserved())
		frames[i] = outgoing{}
	}
	return err
}

func (w *writer) confirm(r *receipt) error {
	if w.window == nil || !w.window.Confirm(r.arrivedAt, r.receivedAt) {
		return errors.New("it sent a receipt that nothing had asked for")
	}
	return nil
}

// appendParts appends a frame, cut only where it has long replays.
func (w *writer) appendParts(messages []api.Message) (err error) {
	for part := range api.Parts(messages, api.ReplayBytes) {
		if err != nil {
			w.peer.dropped.Add(uint64(len(part)))
			continue
		}
		err = w.appendFrame(part)
	}
	return err
}

// addToQueue fails if the queue is far over its limit, because it holds messages that it cannot drop.
func (w *writer) addToQueue(messages []api.Message) error {
	wasEmpty := w.waitingMessages.IsEmpty()
	w.waitingMessages.Add(messages, w.age())
	bytes := w.waitingMessages.Bytes()
	w.queued.Store(int64(bytes))
	if !wasEmpty && bytes/2 > w.peer.links.cfg.QueueBytes {
		return fmt.Errorf("%w: %d bytes", errFull, bytes)
	}
	return nil
}

func (w *writer) roundBytes() int {
	if w.window == nil {
		return w.pace.roundBytes
	}
	return w.window.RoundBytes(w.pace.roundBytes)
}

// appendCall appends one message, if a call waits that the full window still admits.
func (w *writer) appendCall() error {
	if !w.waitingMessages.HasCall() || !w.window.AdmitsCall() {
		return nil
	}
	wake.Signal(w.wake) // for the next one
	round, err := w.waitingMessages.Take(1)
	if err != nil {
		return err
	}
	return w.appendRound(round)
}

func (w *writer) appendRound(round sendqueue.Round) (err error) {
	if len(round.Messages) > 0 {
		err = w.appendFrame(round.Messages)
	}
	if err != nil || round.Fragment == nil {
		return err
	}
	w.out = appendFragmentPiece(w.out, round.Fragment)
	return w.appendEncoded(round.Fragment.Data)
}

// encodeAlone encodes a long message without the session's tables of names, because
// later frames reach the decoder before it.
func (w *writer) encodeAlone(m api.Message) ([]byte, error) {
	data, err := frame.NewEncoder().Append(nil, []api.Message{m})
	if err != nil {
		return nil, err
	}
	w.peer.sent.count(1, len(data))
	return data, w.checkLength(len(data))
}

// appendWritten appends a frame that the segment has encoded.
func (w *writer) appendWritten(o *outgoing) error {
	if w.number++; o.number != w.number {
		start := len(w.out)
		w.out = endPiece(binary.BigEndian.AppendUint32(beginPiece(w.out, pieceNumber), o.number), start)
		w.number = o.number
	}
	w.peer.sent.count(o.count, len(o.plain))
	return w.appendEncoded(o.plain)
}

func (w *writer) appendEncoded(plain []byte) error {
	start := len(w.out)
	if w.deflate == nil {
		w.out = append(beginPiece(w.out, pieceFrame), plain...)
	} else {
		w.out = w.deflate.piece(w.out, plain)
	}
	return w.endFrame(start)
}

// appendFrame appends a frame to what is to be written, and writes if that is enough.
func (w *writer) appendFrame(messages []api.Message) error {
	start := len(w.out)
	var err error
	if w.deflate == nil {
		w.out, err = w.encoder.Append(beginPiece(w.out, pieceFrame), messages)
		w.peer.sent.count(len(messages), len(w.out)-start-pieceHead)
	} else {
		w.plain, err = w.encoder.Append(w.plain[:0], messages)
		w.peer.sent.count(len(messages), len(w.plain))
		w.out = w.deflate.piece(w.out, w.plain)
		w.plain = keep(w.plain)
	}
	if err != nil {
		return err
	}
	return w.endFrame(start)
}

// endFrame completes the piece of a frame that began at start, and writes if that is enough.
func (w *writer) endFrame(start int) error {
	if err := w.checkLength(len(w.out) - start - pieceHead); err != nil {
		return err
	}
	endPiece(w.out, start)
	w.frameBytes += len(w.out) - start
	if len(w.out) >= maxRoundBytes {
		return w.flush()
	}
	return nil
}

func (w *writer) checkLength(bytes int) error {
	if bytes > w.maxFrame {
		return fmt.Errorf("a frame of %d bytes exceeds the neighbour's limit of %d", bytes, w.maxFrame)
	}
	return nil
}

func (w *writer) flush() error {
	if len(w.out) == 0 {
		return nil
	}
	began := time.Now()
	hasFrames := w.frameBytes > 0
	if hasFrames && w.window != nil && w.window.NoteWrite(w.frameBytes, began.Sub(w.since)) {
		start := len(w.out)
		w.out = endPiece(beginPiece(w.out, pieceMark), start)
	}
	w.frameBytes = 0
	w.writing.Store(true)
	n, err := w.conn.Write(w.out)
	w.lastWrite = time.Now()
	if hasFrames {
		w.pace.noteWrite(w.lastWrite.Sub(began))
	}
	w.peer.sent.bytes.Add(uint64(n))
	if err != nil {
		w.writing.Store(n > 0)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = fmt.Errorf("%w for %v", errStalled, w.conn.deadline)
		}
		return err
	}
	w.writing.Store(false)
	w.out = keep(w.out)
	return nil
}
