package rosbag

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/problem"
)

// sqliteDriver is registered by modernc.org/sqlite. The main package imports
// it, because it is too slow to compile for every user of this package.
const sqliteDriver = "sqlite"

// sqliteBag is a ROS 2 bag in an SQLite database.
type sqliteBag struct {
	source
	contents
	options  string
	ids      map[int64]*Topic
	counts   map[int64]int64
	cut      *problem.Problem // set if the file is truncated
	damaged  bool             // the time index is not to be trusted
	restarts bool             // see isRestart
	page     int64            // the page size, if the file is truncated and can be salvaged
	hasLog   bool             // it has a write-ahead log
	table    *messageTable    // nil if it is read with SQL
}

func loadSQLite(s source, head []byte, size int64, topics catalog, tmp *scratch) (part, error) {
	if !slices.Contains(sql.Drivers(), sqliteDriver) {
		return nil, inFile(s.name, "this build cannot read SQLite bags; run make build for the full binary (Go programs: import modernc.org/sqlite)")
	}
	if len(head) < headSize {
		return nil, truncated(s.name, size, "within the database header")
	}
	b := &sqliteBag{source: s, ids: map[int64]*Topic{}, counts: map[int64]int64{}}
	if err := b.prepare(head, size, tmp); err != nil {
		return nil, fmt.Errorf("making a temporary copy of %s: %w", s.name, err)
	}
	db, err := b.open()
	if err != nil {
		return nil, err
	}
	defer db.Close()
	if err := b.readTopics(db, topics); err != nil && (b.cut == nil || len(b.ids) == 0) {
		if b.cut != nil {
			return nil, b.cut
		}
		return nil, inFile(s.name, "the database is not a readable ROS 2 bag: "+err.Error())
	}
	if b.cut == nil && b.findTable(db, head) {
		return b, nil
	}
	if b.damaged = b.cut != nil || b.readCounts(db) != nil; b.damaged {
		c, err := b.read(nil)
		if err != nil {
			return nil, err
		}
		defer c.close()
		b.contents, err = count(c)
		return b, err
	}
	for id, t := range b.ids {
		t.Count += b.counts[id]
	}
	b.restarts = hasRestart(db)
	return b, nil
}

// hasRestart reports whether isRestart accepts a step of some topic. It leaves errors for Next to report.
func hasRestart(db *sql.DB) bool {
	rows, err := db.Query(`SELECT topic_id, timestamp FROM messages ORDER BY id`)
	if err != nil {
		return false
	}
	defer rows.Close()
	latest := map[int64]int64{}
	for rows.Next() {
		var topic, time int64
		if rows.Scan(&topic, &time) != nil {
			return false
		}
		if isRestart(latest[topic], time) {
			return true
		}
		latest[topic] = max(latest[topic], time)
	}
	return false
}

// prepare chooses how to open the database without creating files beside it.
// It works on a copy if there is a write-ahead log, which SQLite ignores for an
// immutable database, or a partial last page, which SQLite would pad with zeros.
func (b *sqliteBag) prepare(head []byte, size int64, tmp *scratch) (err error) {
	original := b.path
	copyPrefix := func(n int64) error {
		if b.path, err = tmp.path(); err != nil {
			return err
		}
		return tmp.copy(b.path, original, n)
	}
	if log, logSize := findLog(original); logSize > 0 {
		b.options = "mode=ro"
		b.hasLog = true
		if err := copyPrefix(size); err != nil {
			return err
		}
		return tmp.copy(b.path+"-wal", log, logSize)
	}
	b.options = "mode=ro&immutable=1"
	page := pageSize(head)
	if full := page * int64(be.Uint32(head[28:])); size < full {
		b.cut = truncated(b.name, size, fmt.Sprintf("within a database of %d bytes", full))
		b.options += "&_pragma=writable_schema(1)" // makes SQLite accept the short file
		// Free pages may hold deleted rows, and reserved bytes change the layout.
		if page >= 512 && be.Uint32(head[36:]) == 0 && head[20] == 0 {
			b.page = page
		}
		if size%page != 0 {
			return copyPrefix(size - size%page)
		}
	}
	return nil
}

// findLog returns the write-ahead log of a database and its size, which is 0 without one. SQLite
// writes it beside the target of a symbolic link. Tools such as git-annex link each file separately.
func findLog(database string) (path string, size int64) {
	candidates := []string{database}
	if target, err := filepath.EvalSymlinks(database); err == nil {
		candidates = []string{target, database}
	}
	for _, name := range candidates {
		if info, err := os.Stat(name + "-wal"); err == nil && info.Size() > 0 {
			return name + "-wal", info.Size()
		}
	}
	return "", 0
}

func pageSize(head []byte) int64 {
	if size := int64(be.Uint16(head[16:])); size > 1 {
		return size
	}
	return 1 << 16
}

func (b *sqliteBag) open() (*sql.DB, error) {
	path, err := filepath.Abs(b.path)
	if err != nil {
		return nil, err
	}
	u := url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(path), "/"), RawQuery: b.options + "&_pragma=cell_size_check(1)"}
	if strings.HasPrefix(path, `\\`) {
		u.Path = filepath.ToSlash(path)
	}
	return sql.Open(sqliteDriver, u.String())
}

func (b *sqliteBag) readTopics(db *sql.DB, topics catalog) error {
	// A view or a generated column could compute for an unbounded time.
	var tables int
	if err := db.QueryRow(`SELECT count(*) FROM pragma_table_list t WHERE type = 'table' AND name IN ('topics', 'messages')
		AND NOT EXISTS (SELECT 1 FROM pragma_table_xinfo(t.name) WHERE hidden)`).Scan(&tables); err != nil {
		return err
	} else if tables != 2 {
		return errors.New("expected the ordinary tables topics and messages")
	}
	definitions := readDefinitions(db)
	rows, err := db.Query("SELECT id, name, type, serialization_format FROM topics")
	if err != nil {
		return err
	}
	defer rows.Close()
	for n := 0; rows.Next(); n++ {
		if n == maxTopics {
			return fmt.Errorf("it has more than %d topics", maxTopics)
		}
		var id int64
		var name, kind, encoding string
		if err := rows.Scan(&id, &name, &kind, &encoding); err != nil {
			return err
		}
		t, err := topics.topic(name, kind, encoding, definitions[kind])
		if err != nil {
			return err
		}
		b.ids[id] = t
	}
	return rows.Err()
}

// readDefinitions returns the definitions by type. Bags before Iron have none, and
// an unreadable table counts as none.
func readDefinitions(db *sql.DB) map[string]string {
	var tables int
	err := db.QueryRow(`SELECT count(*) FROM pragma_table_list t WHERE type = 'table' AND name = 'message_definitions'
		AND NOT EXISTS (SELECT 1 FROM pragma_table_xinfo(t.name) WHERE hidden)`).Scan(&tables)
	if err != nil || tables == 0 {
		return nil
	}
	rows, err := db.Query("SELECT topic_type, encoded_message_definition FROM message_definitions WHERE encoding = 'ros2msg' LIMIT ?", maxTopics)
	if err != nil {
		return nil
	}
	defer rows.Close()
	definitions := map[string]string{}
	for rows.Next() {
		var kind, text string
		if rows.Scan(&kind, &text) == nil {
			definitions[kind] = text
		}
	}
	return definitions
}

func (b *sqliteBag) readCounts(db *sql.DB) error {
	rows, err := db.Query("SELECT topic_id, count(*), min(CAST(timestamp AS INTEGER)), max(CAST(timestamp AS INTEGER)) FROM messages GROUP BY topic_id")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var id, n int64
		var span Span
		if err := rows.Scan(&id, &n, &span.Start, &span.End); err != nil {
			return err
		}
		if b.ids[id] != nil {
			b.counts[id] = n
			b.span.include(span)
		}
	}
	return rows.Err()
}

func (b *sqliteBag) read(wanted selection) (cursor, error) { return b.inOrder(wanted, b.openRows) }

func (b *sqliteBag) openRows(wanted selection, _ int) (cursor, error) {
	if b.table != nil {
		return b.openTable(b.table, wanted)
	}
	if b.page != 0 {
		return b.salvage(wanted)
	}
	db, err := b.open()
	if err != nil {
		return nil, err
	}
	c := &sqliteCursor{bag: b, db: db}
	var ids []string
	for id, t := range b.ids {
		if wanted == nil || wanted[t] {
			ids = append(ids, strconv.FormatInt(id, 10))
			if c.total += b.counts[id]; b.damaged {
				c.total += t.Count
			}
		}
	}
	order := "timestamp, id"
	if b.damaged || b.restarts {
		order = "id"
	}
	c.rows, err = db.Query(fmt.Sprintf(`SELECT id, topic_id, timestamp, CASE WHEN octet_length(data) <= %d THEN data ELSE 0 END
		FROM messages WHERE +topic_id IN (%s) ORDER BY %s`, maxData, strings.Join(ids, ","), order))
	if err != nil {
		db.Close()
		return nil, c.end(err)
	}
	return c, nil
}

type sqliteCursor struct {
	bag         *sqliteBag
	db          *sql.DB
	rows        *sql.Rows
	read, total int64
	done        bool

	id, topic, time integer
	data            blob
}

// integer and blob accept only their own type, which avoids conversions and copies.
type (
	integer int64
	blob    []byte
)

func (i *integer) Scan(value any) error {
	n, ok := value.(int64)
	if *i = integer(n); !ok {
		return errors.New("expected integers in id, topic_id and timestamp")
	}
	return nil
}

func (b *blob) Scan(value any) error {
	data, ok := value.([]byte)
	if *b = data; !ok {
		return fmt.Errorf("expected a blob of at most %d bytes in data", maxData)
	}
	return nil
}

func (c *sqliteCursor) next() (Message, error) {
	if c.done {
		return Message{}, io.EOF
	}
	if c.done = !c.rows.Next(); c.done {
		return Message{}, c.end(c.rows.Err())
	}
	c.read++
	if err := c.rows.Scan(&c.id, &c.topic, &c.time, &c.data); err != nil {
		return Message{}, c.problem(err.Error())
	}
	return Message{Topic: c.bag.ids[int64(c.topic)], Time: int64(c.time), Data: c.data}, nil
}

// end explains why there are no more rows.
func (c *sqliteCursor) end(err error) error {
	switch {
	case c.bag.cut != nil:
		return new(*c.bag.cut)
	case err != nil:
		return inFile(c.bag.name, fmt.Sprintf("the database is unreadable after message %d: %v", c.id, err))
	}
	return io.EOF
}

func (c *sqliteCursor) progress() float64 { return float64(c.read) / float64(max(1, c.total)) }

func (c *sqliteCursor) problem(message string) *problem.Problem {
	p := inFile(c.bag.name, message)
	p.Key = fmt.Sprintf("message %d", c.id)
	return p
}

func (c *sqliteCursor) close() {
	c.rows.Close()
	c.db.Close()
}
