package rosbag

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"

	"callboard/internal/problem"
)

const (
	maxTreeDepth = 20       // as in SQLite
	maxWindow    = 32       // pages of one read
	maxDelayed   = 32 << 20 // bytes of messages that wait for earlier ones
	delayedCost  = 64       // bytes that such a message needs besides its data
)

var errTable = errors.New("the messages table is damaged")

// messageTable is the messages table of an intact database whose rows are nearly
// in time order. Reading its pages directly is several times faster than SQL.
type messageTable struct {
	root, pageSize int64
	disorder       int64 // ns by which a row may precede an earlier one
}

// findTable counts the messages by reading the table's pages. It reports false if
// SQL must read the database instead, because it is damaged or has another layout.
func (b *sqliteBag) findTable(db *sql.DB, head []byte) bool {
	table := &messageTable{pageSize: pageSize(head)}
	var columns string
	err := db.QueryRow(`SELECT rootpage, (SELECT group_concat(name) FROM pragma_table_info('messages'))
		FROM sqlite_schema WHERE type = 'table' AND name = 'messages'`).Scan(&table.root, &columns)
	hasReservedBytes := head[20] != 0
	if err != nil || columns != "id,topic_id,timestamp,data" || b.hasLog || hasReservedBytes || table.pageSize < 512 {
		return false
	}
	c, err := b.openTable(table, selection{})
	if err != nil {
		return false
	}
	defer c.close()
	counts := map[*Topic]int64{}
	var latest int64
	for {
		m, err := c.nextRow()
		if err == io.EOF {
			break
		}
		if err != nil || m.Time < 0 || latest-m.Time > maxOverlap {
			return false
		}
		counts[m.Topic]++
		b.span.include(Span{m.Time, m.Time})
		latest = max(latest, m.Time)
		table.disorder = max(table.disorder, latest-m.Time)
	}
	for t, count := range counts {
		t.Count += count
	}
	b.table = table
	return true
}

// tableCursor returns the rows of a messageTable, ordered by time and then by row ID.
type tableCursor struct {
	salvage  // decodes the cells of the current leaf page
	table    *messageTable
	unread   [][]int64 // page numbers, for each level of the tree
	window   []byte    // consecutive pages that were read together
	windowAt int64
	pages    int64 // read so far
	rowID    int64 // of the last message returned
	lastRow  int64 // ID of the last row read

	delayed      []delayedRow // sorted by time
	delayedBytes int
	latest       int64 // time
}

type delayedRow struct {
	Message
	id int64
}

func (b *sqliteBag) openTable(table *messageTable, wanted selection) (*tableCursor, error) {
	s, err := b.openPages(table.pageSize, wanted)
	if err != nil {
		return nil, err
	}
	return &tableCursor{salvage: *s, table: table, unread: [][]int64{{table.root}}}, nil
}

func (c *tableCursor) problem(message string) *problem.Problem {
	p := inFile(c.bag.name, message)
	p.Key = fmt.Sprintf("message %d", c.rowID)
	return p
}

func (c *tableCursor) next() (Message, error) {
	for !c.done && !c.hasDueRow() {
		m, err := c.nextRow()
		switch {
		case err == io.EOF:
			c.done = true
		case err != nil:
			c.rowID = c.lastRow
			return Message{}, c.problem(err.Error())
		case !c.wanted[m.Topic]:
		case c.table.disorder == 0:
			c.rowID = c.lastRow
			return m, nil
		default:
			c.delay(m)
		}
	}
	if len(c.delayed) == 0 {
		return Message{}, io.EOF
	}
	row := c.delayed[0]
	c.delayed = c.delayed[1:]
	c.delayedBytes -= len(row.Data) + delayedCost
	c.rowID = row.id
	return row.Message, nil
}

func (c *tableCursor) hasDueRow() bool {
	return len(c.delayed) > 0 && (c.delayed[0].Time <= c.latest-c.table.disorder || c.delayedBytes > maxDelayed)
}

func (c *tableCursor) delay(m Message) {
	m.Data = bytes.Clone(m.Data)
	at := sort.Search(len(c.delayed), func(i int) bool { return c.delayed[i].Time > m.Time })
	c.delayed = slices.Insert(c.delayed, at, delayedRow{m, c.lastRow})
	c.delayedBytes += len(m.Data) + delayedCost
	c.latest = max(c.latest, m.Time)
}

// nextRow returns the next row by ID. Its Data is complete only for a wanted topic.
func (c *tableCursor) nextRow() (Message, error) {
	for len(c.cells) < 2 {
		if err := c.nextPage(); err != nil {
			return Message{}, err
		}
	}
	cell := c.nextCell()
	row := c.splitCell(cell)
	c.lastRow = row.id
	m := c.message(row.local, row.size)
	if c.wanted[m.Topic] && int64(len(row.local)) < row.size {
		m = c.message(c.payload(cell), row.size)
	}
	if m.Topic == nil {
		return Message{}, errTable
	}
	return m, nil
}

// nextPage reads the next page of the tree, depth first.
func (c *tableCursor) nextPage() error {
	const tableInterior, interiorHeader = 5, 12
	level := len(c.unread) - 1
	for level >= 0 && len(c.unread[level]) == 0 {
		level--
	}
	c.pages++
	if level < 0 {
		return io.EOF
	}
	if level >= maxTreeDepth || c.pages*c.table.pageSize > c.size { // the tree has a cycle
		c.unread = nil
		return errTable
	}
	err := c.loadPage(c.unread[level])
	c.unread[level] = c.unread[level][1:]
	c.unread = c.unread[:level+1]
	if err != nil {
		return errTable
	}
	pointers := 2 * int(be.Uint16(c.page[3:]))
	switch {
	case c.page[0] == tableLeaf && leafHeader+pointers <= len(c.page):
		c.cells = c.page[leafHeader : leafHeader+pointers]
	case c.page[0] == tableInterior && interiorHeader+pointers <= len(c.page):
		var children []int64
		for pointer := range slices.Chunk(c.page[interiorHeader:interiorHeader+pointers], 2) {
			at := int(be.Uint16(pointer))
			if at+4 > len(c.page) {
				return errTable
			}
			children = append(children, int64(be.Uint32(c.page[at:])))
		}
		rightmost := int64(be.Uint32(c.page[8:]))
		c.unread = append(c.unread, append(children, rightmost))
	default:
		return errTable
	}
	return nil
}

// loadPage makes the first of some pages the current one. It also reads those that follow it in the file.
func (c *tableCursor) loadPage(numbers []int64) error {
	size := c.table.pageSize
	c.at = (numbers[0] - 1) * size
	if c.at < c.windowAt || c.at >= c.windowAt+int64(len(c.window)) {
		count := 1
		for count < min(len(numbers), maxWindow) && numbers[count] == numbers[count-1]+1 {
			count++
		}
		length := count * int(size)
		c.window = slices.Grow(c.window[:0], length)[:length]
		c.windowAt = c.at
		if _, err := c.file.ReadAt(c.window, c.at); err != nil {
			c.window = c.window[:0]
			return err
		}
	}
	c.page = c.window[c.at-c.windowAt:][:size]
	return nil
}
