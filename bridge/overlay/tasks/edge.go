package tasks

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/env"
	"callboard/subscribe/protocol"
)

// taskEdge is the broker as the edge of clients that ask for tasks or serve queues. All
// that it knows of a client goes with its connection: a hello brings it again. Only
// what servers have done stays until its home has it.
type taskEdge struct {
	env.Env
	edge      Edge
	source    Source
	network   Network
	registry  Registry
	directory *queueDirectory
	home      *taskHome

	conns   map[api.Conn]*taskClient
	clients map[string]*taskClient // by client: its newest connection
	dones   map[string]*pendingDone
	last    uint64 // key that was given, or number of a TaskServing
	bytes   int64  // of requests and answers that their home does not have yet
}

// taskClient is a client's connection that has to do with tasks.
type taskClient struct {
	conn       api.Conn
	client     string
	attachment uint64
	anonymous  bool
	commands   uint64                    // requested so far
	since      api.Instant               // when it first had to do with tasks
	resumed    api.Instant               // when its hello went on with a session, at a broker of a fleet; else 0
	waits      map[string]*taskWait      // by key
	serves     map[string]*api.TaskServe // by id
	homes      map[string]api.BrokerID   // of those: where they were said to be served last
	hands      map[string]*taskInHand    // by word
	told       map[api.BrokerID]bool     // homes that know it as a server
}

// taskInHand is a task that a client has.
type taskInHand struct {
	number uint64
	home   api.BrokerID
}

// taskWait is a task whose answer a client waits for.
type taskWait struct {
	key, id   string
	robot     string
	number    uint64           // of a command, within its connection
	request   *api.TaskRequest // until it is accepted
	home      api.BrokerID     // "": not known
	accepted  bool
	told      bool // that to the client
	replied   bool // and the answer: it waits for the client's acknowledgement
	cancelled bool
	repeated  bool // an earlier connection may have sent a copy
	began     api.Instant
	sent      api.Instant // when a broker may have got the request first; 0: none has
	until     api.Instant
	ttl       api.Duration
	asked     api.Instant           // when its home was asked last
	pause     api.Instant           // between two times
	lacking   map[api.BrokerID]bool // of a task that hello has named: brokers that do not have it
}

// pendingDone is an answer that its task's home may not have yet.
type pendingDone struct {
	message *api.TaskDone
	home    api.BrokerID
	since   api.Instant
}

func newTaskEdge(s env.Env, edge Edge, source Source, network Network, registry Registry) *taskEdge {
	return &taskEdge{
		Env: s, edge: edge, source: source, network: network, registry: registry,
		conns: map[api.Conn]*taskClient{}, clients: map[string]*taskClient{}, dones: map[string]*pendingDone{},
	}
}

// client returns the client on a connection, or answers that there is none.
func (e *taskEdge) client(c api.Conn, id string) *taskClient {
	name, attachment, anonymous, ok := e.edge.ClientOn(c)
	if !ok {
		e.Fail(c, id, protocol.BadMessage, "hello must come first")
		return nil
	}
	if known := e.conns[c]; known != nil {
		return known
	}
	p := &taskClient{
		conn: c, client: name, attachment: attachment, anonymous: anonymous, since: e.Now(),
		waits: map[string]*taskWait{}, serves: map[string]*api.TaskServe{}, homes: map[string]api.BrokerID{}, hands: map[string]*taskInHand{}, told: map[api.BrokerID]bool{},
	}
	e.conns[c], e.clients[name] = p, p
	return p
}

// here returns a client's connection, if it is not a newer one than was meant.
func (e *taskEdge) here(client string, attachment uint64) *taskClient {
	p := e.clients[client]
	if p == nil || p.attachment > attachment && attachment != 0 {
		return nil
	}
	if _, _, _, ok := e.edge.ClientOn(p.conn); !ok {
		return nil
	}
	return p
}

// hello takes the tasks that a client waits for, and those that it has in hand.
func (e *taskEdge) hello(h *api.Hello) {
	resumes := e.Config.Fleet && h.Session != ""
	if len(h.Tasks) == 0 && !resumes {
		return
	}
	if _, _, _, ok := e.edge.ClientOn(h.Conn); !ok {
		return // it was refused
	}
	p := e.client(h.Conn, "")
	if resumes {
		p.resumed = e.Now()
	}
	for _, word := range h.Tasks {
		if number, home, ok := parseTaskWord(word); ok {
			p.hands[word] = &taskInHand{number, home}
		} else if p.waits[word] == nil {
			p.waits[word] = &taskWait{
				key: word, accepted: true, told: true, repeated: !p.anonymous,
				began: e.Now(), until: e.Now() + api.Instant(maxTTL), asked: e.Now(), pause: api.Instant(e.Config.Heartbeat), lacking: map[api.BrokerID]bool{},
			}
		}
	}
	e.tellServing(p)
	e.poll(p, true)
}

// CheckHello returns what is wrong with the tasks that a hello lists, "" if nothing.
func CheckHello(words []string) string {
	if len(words) > maxTaskWords {
		return fmt.Sprintf("tasks lists %d; expected up to %d", len(words), maxTaskWords)
	}
	for i, word := range words {
		most := maxKey
		if number, _, ok := parseTaskWord(word); ok && number > 0 {
			most = api.MaxWord
		}
		if wrong := api.CheckText("is", word, most); wrong != "" {
			return fmt.Sprintf("tasks[%d] %s", i, wrong)
		}
	}
	return ""
}

// disconnected says that a connection is gone. Servers keep what they have in hand for
// a while, unless they have closed it or cannot come back.
func (e *taskEdge) disconnected(c api.Conn, closed bool) {
	p := e.conns[c]
	if p == nil {
		return
	}
	delete(e.conns, c)
	for _, w := range p.waits { // each by itself
		e.dropRequest(w)
	}
	for _, home := range base.SortedKeys(p.told) {
		m := e.serving(p, home)
		m.Away, m.Closed = true, closed || p.anonymous
		e.network.Route(home, m)
	}
	if e.clients[p.client] == p {
		delete(e.clients, p.client)
	}
}

// request asks for a task. The same key again is the same task.
func (e *taskEdge) request(in *api.RequestTask) {
	p := e.client(in.Conn, in.ID)
	if p == nil {
		return
	}
	key := in.Key
	if key == "" {
		e.last = max(e.last+1, uint64(max(e.Now(), 1)))
		key = strconv.FormatUint(e.last, 36) + "." + string(e.Config.ID)
	}
	w := p.waits[key]
	switch {
	case w != nil:
	case len(p.waits) >= maxWaits:
		e.refuse(p, in, key, protocol.Overloaded, fmt.Sprintf("%d tasks of this connection wait for their answers or acknowledgements; expected fewer at a time", len(p.waits)))
		return
	case e.bytes > e.Config.Memory/8:
		e.refuse(p, in, key, protocol.Overloaded, "requests that no queue has taken yet have reached their memory limit")
		return
	}
	if w != nil {
		e.dropRequest(w)
	}
	ttl := cmp.Or(min(in.TTL, maxTTL), defaultTTL)
	w = &taskWait{
		key: key, id: in.ID, robot: in.Robot, began: e.Now(), until: e.Now() + api.Instant(ttl), ttl: ttl, asked: e.Now(), pause: api.Instant(e.Config.Heartbeat),
		request: &api.TaskRequest{Client: p.client, Attachment: p.attachment, Key: key, ID: in.ID, Queue: in.Queue, Robot: in.Robot, TTL: ttl, Body: in.Body},
	}
	if p.resumed != 0 && e.Now()-api.Instant(in.Age) < p.resumed+api.Instant(e.Config.Heartbeat) { // it may have said it at its edge before
		w.sent = e.Now() - api.Instant(max(ttl, defaultTTL))
	}
	w.repeated = e.mayRepeat(p, in)
	if in.Robot != "" {
		p.commands++
		w.number = p.commands
	}
	e.bytes += int64(len(in.Body))
	p.waits[key] = w
	e.sendRequest(p, w)
}

// sendingOrder lists the keys that a client waits for, commands in the order sent.
func (p *taskClient) sendingOrder() []string {
	keys := base.SortedKeys(p.waits)
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(p.waits[a].number, p.waits[b].number) })
	return keys
}

// refuse answers a request that nobody has taken.
func (e *taskEdge) refuse(p *taskClient, in *api.RequestTask, key string, code protocol.Code, message string) {
	e.Send(p.conn, &protocol.Reply{Op: protocol.OpReply, ID: in.ID, Key: key, Error: &protocol.ErrorInfo{Code: code, Message: message}})
}

// dropRequest lets go of what a task's home has.
func (e *taskEdge) dropRequest(w *taskWait) {
	if w.request != nil {
		e.bytes -= int64(len(w.request.Body))
		w.request = nil
	}
}

// sendRequest sends a request to the home of its queue, if that is known.
func (e *taskEdge) sendRequest(p *taskClient, w *taskWait) {
	if e.Now() >= w.until {
		return
	}
	m := *w.request
	m.Left = api.Duration(max(0, w.until-e.Now()))
	to := api.BrokerID("")
	switch {
	case m.Robot == "":
		at := e.directory.place(m.Queue)
		to, m.Life = at.at, max(m.Life, at.since)
	case e.source.ReadsRobot(m.Robot):
		to = e.Config.ID
	default:
		if to, m.Registry = e.registry.WhereIs(m.Robot); to == "" {
			e.reply(p, w, &outcome{code: protocol.NotFound, message: api.NoRobot(m.Robot)})
			return
		}
	}
	if !m.Registry {
		w.home = to
	}
	if w.cancelled && m.Robot == "" { // the next poll cancels it, if its home has it
		return
	}
	if to != "" && e.network.Reaches(to) {
		if m.Robot != "" && w.sent != 0 {
			m.Age = api.Duration(max(e.Now()-w.sent, 1))
		}
		w.sent = cmp.Or(w.sent, e.Now())
		e.network.Route(to, &m)
	}
}

// onRenew sends a request again that its home will not take as it was.
func (e *taskEdge) onRenew(m *api.TaskRenew) {
	p := e.here(m.Client, 0)
	if p == nil {
		return
	}
	if w := p.waits[m.Key]; w != nil && w.request != nil && !w.cancelled {
		w.request.Life = m.Life
		e.sendRequest(p, w)
	}
}

// onAccepted tells a client that its task is stored.
func (e *taskEdge) onAccepted(from api.BrokerID, m *api.TaskAccepted) {
	p := e.here(m.Client, 0)
	if p == nil || p.waits[m.Key] == nil {
		return
	}
	w := p.waits[m.Key]
	w.home, w.accepted, w.lacking = from, true, nil
	w.until = e.Now() + api.Instant(max(m.Left, 0))
	if w.repeated && w.request != nil && e.directory.place(w.request.Queue).declared { // its only home has it
		w.repeated = false
	}
	e.dropRequest(w)
	if !w.told {
		w.told = true
		e.Send(p.conn, &protocol.Accepted{Op: protocol.OpAccepted, ID: w.id, Key: w.key, Ahead: m.Ahead})
	}
}

// onAnswer tells a client how its task has ended, once.
func (e *taskEdge) onAnswer(from api.BrokerID, m *api.TaskAnswer) {
	p := e.here(m.Client, m.Attachment)
	if p == nil {
		return
	}
	if m.Refused && m.Attachment != p.attachment { // this connection's own request may be accepted
		return
	}
	w := p.waits[m.Key]
	if w == nil || w.replied || m.Refused && w.accepted {
		return
	}
	if w.id == "" {
		w.id = m.ID
	}
	if w.robot != "" && m.Code == protocol.NotFound {
		e.registry.AnsweredFrom(w.robot, from, false) // it reads it no more
	}
	if w.home = from; m.Refused {
		w.home = ""
	}
	e.reply(p, w, &outcome{m.Body, m.Code, m.Message})
}

// reply tells a client how its task has ended. What is not kept anywhere needs no
// acknowledgement, unless it may have a copy.
func (e *taskEdge) reply(p *taskClient, w *taskWait, o *outcome) {
	e.dropRequest(w)
	r := &protocol.Reply{Op: protocol.OpReply, ID: w.id, Key: w.key, OK: o.code == ""}
	if r.OK {
		r.Result = protocol.RawResult(o.body)
	} else {
		r.Error = &protocol.ErrorInfo{Code: o.code, Message: o.message}
	}
	e.Send(p.conn, r)
	switch {
	case w.home == "" && !w.repeated:
		delete(p.waits, w.key)
	case p.anonymous:
		delete(p.waits, w.key)
		e.network.Route(w.home, &api.TaskAck{Client: p.client, Key: w.key})
	default:
		w.replied = true
	}
}

// ack says that a client has an answer: its home forgets the task.
func (e *taskEdge) ack(in *api.AckTask) {
	p := e.client(in.Conn, "")
	if p == nil {
		return
	}
	w := p.waits[in.Key]
	if w == nil || !w.replied {
		return
	}
	delete(p.waits, in.Key)
	if w.home != "" {
		e.network.Route(w.home, &api.TaskAck{Client: p.client, Key: w.key})
	}
	if w.repeated {
		e.cancelCopies(p, w)
	}
}

// cancel takes a task back.
func (e *taskEdge) cancel(in *api.CancelTask) {
	p := e.client(in.Conn, "")
	if p == nil {
		return
	}
	w := p.waits[in.Key]
	switch {
	case w == nil: // of an earlier connection, whose hello did not name it
		for _, id := range append(e.network.Reachable(), e.Config.ID) {
			e.network.Route(id, &api.TaskCancel{Client: p.client, Key: in.Key})
		}
	case w.replied:
	case w.home == "" && w.repeated && !e.directory.settled(): // a home that is not known yet may have it
		w.cancelled = true
	case w.home == "" && w.request != nil && w.request.Robot == "": // nobody was asked yet
		e.reply(p, w, &outcome{code: protocol.Cancelled, message: "it was cancelled before any broker received it"})
	default:
		w.cancelled = true
		if w.home != "" {
			e.network.Route(w.home, &api.TaskCancel{Client: p.client, Key: w.key})
		}
	}
}

// onProgress tells a client how its task comes on.
func (e *taskEdge) onProgress(m *api.TaskProgress) {
	p := e.here(m.Asker, 0)
	if p == nil {
		return
	}
	if w := p.waits[m.Key]; w != nil && !w.replied {
		e.Send(p.conn, &protocol.Progress{Op: protocol.OpProgress, ID: cmp.Or(w.id, m.ID), Key: m.Key, Progress: m.Body})
	}
}
