package unsent

import (
	"net"
	"syscall"
	"time"

	"callboard/internal/deadline"
)

const (
	// MaxPiece is the piece size of a fast link, in bytes.
	MaxPiece = 64 << 10
	// idlePiece is the least piece size of a link that keeps up. It bounds the checks for a light load.
	idlePiece = 16 << 10
	// slowPiece is the least piece size of a link that does not keep up.
	slowPiece = Bytes / 2
	// pieceStep bounds the growth at one check, because buffers make any link look fast at first.
	pieceStep = 4 << 10

	// pieceTime is how long the link should take for one piece.
	pieceTime = 250 * time.Millisecond
	// noticeableWait separates a wait for the link from the time of a system call.
	noticeableWait = 10 * time.Millisecond
)

// Pacer does Limit's job for a writer that chooses what to send next, and must be cheap on a
// fast link. The writer calls Wait, gathers about PieceSize bytes, writes them and calls Wrote.
// A Pacer checks the socket once per piece, and not at all while full pieces leave quickly.
//
// A Pacer belongs to whoever writes. The zero Pacer never waits, and has the largest pieces.
type Pacer struct {
	probe     probe // nil: the connection cannot limit unsent data
	piece     int
	unchecked int // bytes written since checkedAt
	checkedAt time.Time
}

// probe finds out whether a connection has less than Bytes unsent.
type probe interface {
	hasRoom() bool
	awaitRoom() error
}

// NewPacer limits a connection's unsent data, if the system can.
func NewPacer(conn net.Conn) Pacer {
	p := Pacer{piece: idlePiece, checkedAt: time.Now()}
	switch limited := Limit(deadline.Unwrap(conn)).(type) {
	case *limitedConn:
		p.probe = newSocketProbe(limited.socket)
	case selfLimitingConn:
		p.probe = emptyWriteProbe{limited}
	}
	return p
}

// PieceSize returns how many bytes the writer should gather for one write.
func (p *Pacer) PieceSize() int {
	if p.probe == nil {
		return MaxPiece
	}
	return p.piece
}

// Wrote records a write.
func (p *Pacer) Wrote(bytes int) {
	if p.probe != nil {
		p.unchecked += bytes
	}
}

// IsReady reports whether the next piece may be written without Wait. It does not block.
func (p *Pacer) IsReady() bool {
	if p.probe == nil || p.unchecked < p.piece {
		return true
	}
	now := time.Now()
	isFast := p.piece == MaxPiece && now.Sub(p.checkedAt) < pieceTime
	if !isFast && !p.probe.hasRoom() {
		return false
	}
	p.resize(now, idlePiece)
	return true
}

// Wait waits until the next piece may be written, or until the connection's write deadline.
// Call it after IsReady has reported false.
func (p *Pacer) Wait() error {
	began := time.Now()
	if err := p.probe.awaitRoom(); err != nil {
		return err
	}
	now := time.Now()
	if now.Sub(began) < noticeableWait {
		p.resize(now, idlePiece)
	} else {
		p.resize(now, slowPiece)
	}
	return nil
}

// resize fits the piece size to the rate since the last check.
func (p *Pacer) resize(now time.Time, least int) {
	elapsed := max(now.Sub(p.checkedAt), time.Microsecond)
	carried := int64(p.unchecked) * int64(pieceTime) / int64(elapsed)
	wanted := max(least, int(min(carried, MaxPiece)))
	p.piece = min(wanted, p.piece+pieceStep)
	p.unchecked = 0
	p.checkedAt = now
}

// socketProbe polls a socket that has a low-water mark.
type socketProbe struct {
	socket      syscall.RawConn
	poll        func(fd uintptr) // sets wasWritable; a new closure for each check would allocate
	wasWritable bool
}

func newSocketProbe(socket syscall.RawConn) *socketProbe {
	p := &socketProbe{socket: socket}
	p.poll = func(fd uintptr) { p.wasWritable = isWritable(fd) }
	return p
}

func (p *socketProbe) hasRoom() bool {
	err := p.socket.Control(p.poll)
	return p.wasWritable || err != nil // the write reports the error
}

func (p *socketProbe) awaitRoom() error { return p.socket.Write(isWritable) }

// emptyWriteProbe probes a connection whose Write waits for room even if it has no bytes.
type emptyWriteProbe struct{ conn net.Conn }

func (emptyWriteProbe) hasRoom() bool { return false }

func (p emptyWriteProbe) awaitRoom() error {
	_, err := p.conn.Write(nil)
	return err
}
