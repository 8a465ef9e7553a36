package rosbag

import (
	"encoding/binary"
	"io"
	"os"

	"callboard/internal/problem"
)

var be = binary.BigEndian

const (
	tableLeaf  = 13 // the type of a page with rows
	leafHeader = 8  // bytes
)

// salvage reads messages from the leaf pages of a truncated database. SQLite
// cannot: the inner pages that lead to them often lie beyond the cut.
type salvage struct {
	bag      *sqliteBag
	file     *os.File
	wanted   selection // nil selects all topics
	at, size int64     // at is the offset of the current page
	done     bool

	page, overflow []byte
	cells          []byte // the remaining cell pointers of the page
	row            []byte
	budget         int64 // bytes; rows cannot add up to more than the file
}

func (b *sqliteBag) salvage(wanted selection) (cursor, error) { return b.openPages(b.page, wanted) }

func (b *sqliteBag) openPages(pageSize int64, wanted selection) (*salvage, error) {
	f, size, err := openFile(b.path)
	if err != nil {
		return nil, err
	}
	return &salvage{bag: b, file: f, wanted: wanted, size: size, budget: size, page: make([]byte, pageSize), overflow: make([]byte, pageSize)}, nil
}

func (s *salvage) close()            { s.file.Close() }
func (s *salvage) progress() float64 { return float64(s.at) / float64(max(1, s.size)) }

func (s *salvage) problem(message string) *problem.Problem { return atByte(s.bag.name, s.at, message) }

func (s *salvage) next() (Message, error) {
	for !s.done {
		for len(s.cells) >= 2 {
			row := s.payload(s.nextCell())
			if m := s.message(row, int64(len(row))); m.Topic != nil && (s.wanted == nil || s.wanted[m.Topic]) {
				return m, nil
			}
		}
		s.at += s.bag.page
		if _, err := s.file.ReadAt(s.page, s.at); err == io.EOF {
			s.done = true
			return Message{}, new(*s.bag.cut)
		} else if err != nil {
			return Message{}, err
		}
		if s.page[0] == tableLeaf {
			s.cells = s.page[leafHeader:min(leafHeader+2*int(be.Uint16(s.page[3:])), len(s.page))]
		}
	}
	return Message{}, io.EOF
}

func (s *salvage) nextCell() []byte {
	cell := s.page[min(int(be.Uint16(s.cells)), len(s.page)):]
	s.cells = s.cells[2:]
	return cell
}

// storedRow is a row as its cell has it.
type storedRow struct {
	id, size int64
	local    []byte // the start of the row
	link     []byte // begins with the number of the first overflow page, if there is one
}

// splitCell returns the zero value for a malformed cell.
func (s *salvage) splitCell(cell []byte) storedRow {
	size, cell := varint(cell)
	id, cell := varint(cell)
	page, local, link := int64(len(s.page)), size, int64(0)
	// The file format fixes how much of a large row stays in its cell.
	if least, most := (page-12)*32/255-23, page-35; size > most {
		if local, link = least+(size-least)%(page-4), 4; local > most {
			local = least
		}
	}
	if size > maxData || local+link > int64(len(cell)) {
		return storedRow{}
	}
	return storedRow{id: id, size: size, local: cell[:local], link: cell[local:]}
}

// payload joins a cell with its overflow pages. It returns nil if any is missing.
func (s *salvage) payload(cell []byte) []byte {
	row := s.splitCell(cell)
	page := int64(len(s.page))
	s.row = append(s.row[:0], row.local...)
	for next := row.link; int64(len(s.row)) < row.size; next = s.overflow {
		s.budget -= page
		if _, err := s.file.ReadAt(s.overflow, (int64(be.Uint32(next))-1)*page); err != nil || s.budget < 0 {
			return nil
		}
		s.row = append(s.row, s.overflow[4:]...)
	}
	return s.row[:row.size]
}

// message decodes a row of the shape (row ID, integer, integer, blob), which no
// other table of a bag has. The result has no Topic for any other row. The row
// may be the start of one with size bytes.
func (s *salvage) message(row []byte, size int64) Message {
	var header [5]int64 // its size, then the serial type of each column
	rest := row
	for i := range header {
		header[i], rest = varint(rest)
	}
	if header[0] != int64(len(row)-len(rest)) || header[1] != 0 {
		return Message{}
	}
	var values [2]int64
	widths := [...]int{1: 1, 2, 3, 4, 6, 8}
	for i, kind := range header[2:4] {
		switch {
		case kind == 8 || kind == 9: // the constants 0 and 1
			values[i] = kind - 8
		case kind >= 1 && kind <= 6 && widths[kind] <= len(rest):
			values[i] = int64(int8(rest[0]))
			for _, b := range rest[1:widths[kind]] {
				values[i] = values[i]<<8 | int64(b)
			}
			rest = rest[widths[kind]:]
		default:
			return Message{}
		}
	}
	if header[4] != 12+2*(size-int64(len(row)-len(rest))) {
		return Message{}
	}
	return Message{Topic: s.bag.ids[values[0]], Time: values[1], Data: rest}
}

// varint splits off an SQLite varint of up to 56 bits, or returns 0 and nil.
func varint(b []byte) (n int64, rest []byte) {
	for i, c := range b[:min(len(b), 8)] {
		if n = n<<7 | int64(c&0x7f); c < 0x80 {
			return n, b[i+1:]
		}
	}
	return 0, nil
}
