package api

import "callboard/subscribe/protocol"

// What brokers say to each other of tasks. Each may be lost with a link. An edge asks
// again once a period for what it lacks; the home sends nothing again by itself but
// what a server's edge does not list.

// QueuesMessage tells which queues live at a broker. It is flooded as link states are.
type QueuesMessage struct {
	Broker BrokerID  `wire:"1"`
	Number uint64    `wire:"2"` // a newer one replaces an older one
	Queues []QueueAd `wire:"3"`
}

// QueueAd is a queue that lives at a broker.
type QueueAd struct {
	Name     string  `wire:"1"`
	Declared bool    `wire:"2"` // by the broker's configuration: it is there without servers
	Since    Instant `wire:"3"` // when it began to live there
}

// TaskRequest asks the home of a queue, or the broker that reads a robot, for a task.
// It is sent again until it is answered by a TaskAccepted or a TaskAnswer.
type TaskRequest struct {
	Client     string   `wire:"1,name"`
	Attachment uint64   `wire:"2"`
	Key        string   `wire:"3"`
	ID         string   `wire:"4"` // of the request, for the reply
	Queue      string   `wire:"5,name"`
	Robot      string   `wire:"6"` // instead of Queue: a command for it
	Registry   bool     `wire:"7"` // for the registry, which passes it on to the broker that reads Robot
	Life       Instant  `wire:"8"` // since when the queue lives at its home, as far as the sender knows
	Left       Duration `wire:"9"`
	TTL        Duration `wire:"10"`
	Body       []byte   `wire:"11"`
	Age        Duration `wire:"12"` // of a command: how long ago a broker may have got it first
}

// TaskRenew asks for a TaskRequest once more, if its client still waits: it may be
// of before the queue began to live at the sender, and done there or elsewhere.
type TaskRenew struct {
	Client string  `wire:"1,name"`
	Key    string  `wire:"2"`
	Life   Instant `wire:"3"`
}

// TaskAccepted says that the task is stored at the sender.
type TaskAccepted struct {
	Client string   `wire:"1,name"`
	Key    string   `wire:"2"`
	Ahead  uint64   `wire:"3"`
	Left   Duration `wire:"4"`
}

// TaskAnswer is how a task has ended: Body, or Code and Message of an error.
type TaskAnswer struct {
	Client     string        `wire:"1,name"`
	Attachment uint64        `wire:"2"` // the newest that the home knows
	Key        string        `wire:"3"`
	ID         string        `wire:"4"`
	Refused    bool          `wire:"5"` // it was never accepted
	Body       []byte        `wire:"6"`
	Code       protocol.Code `wire:"7"`
	Message    string        `wire:"8"`
}

// TaskPoll asks for the answers to tasks, and says where they go from now on.
type TaskPoll struct {
	Client     string   `wire:"1"`
	Attachment uint64   `wire:"2"`
	Keys       []string `wire:"3"`
	Cancelled  []string `wire:"4"` // of those the ones that are not wanted any more
}

// TaskPolled answers a TaskPoll of what has no answer yet; answers are TaskAnswers.
type TaskPolled struct {
	Client     string        `wire:"1"`
	Attachment uint64        `wire:"2"`
	Waiting    []TaskWaiting `wire:"3"`
	Unknown    []string      `wire:"4"` // keys that the sender does not have
}

// TaskWaiting is a task that the sender has.
type TaskWaiting struct {
	Key  string   `wire:"1"`
	Left Duration `wire:"2"`
}

// TaskCancel takes a task back that nobody has in hand. Who has it is told.
type TaskCancel struct {
	Client string `wire:"1"`
	Key    string `wire:"2"`
}

// TaskAck says that the client has an answer.
type TaskAck struct {
	Client string `wire:"1,name"`
	Key    string `wire:"2"`
}

// TaskServing is all that a client serves at the receiver, and has in hand of it. It
// is sent when that changes and once a period.
type TaskServing struct {
	Client     string      `wire:"1"`
	Attachment uint64      `wire:"2"`
	Number     uint64      `wire:"3"` // counts those of one edge
	Serves     []TaskServe `wire:"4"`
	Hands      []uint64    `wire:"5"` // numbers of tasks
	Away       bool        `wire:"6"` // its connection is gone
	Closed     bool        `wire:"7"` // and was closed by the client, or it cannot come back
}

// TaskServe is one queue that a client serves.
type TaskServe struct {
	ID     string `wire:"1"`
	Queue  string `wire:"2"`
	AtOnce uint64 `wire:"3"`
}

// TaskGive puts a task into a server's hands. It is sent again while the server's
// edge does not list it.
type TaskGive struct {
	Client     string   `wire:"1,name"`
	Attachment uint64   `wire:"2"`
	Serve      string   `wire:"3,name"` // id
	Task       uint64   `wire:"4"`
	Queue      string   `wire:"5,name"`
	From       string   `wire:"6,name"` // client id
	Body       []byte   `wire:"7"`
	Left       Duration `wire:"8"`
	Again      bool     `wire:"9"`
}

// TaskStop tells a server that its answer is not wanted any more.
type TaskStop struct {
	Client     string `wire:"1"`
	Attachment uint64 `wire:"2"`
	Task       uint64 `wire:"3"`
}

// TaskDone is a server's answer. It is sent again until TaskTaken comes.
type TaskDone struct {
	Client  string `wire:"1,name"`
	Task    uint64 `wire:"2"`
	Body    []byte `wire:"3"`
	Failed  bool   `wire:"4"` // Message instead of Body
	Message string `wire:"5"`
}

// TaskTaken says that a TaskDone has arrived, whatever has become of it.
type TaskTaken struct {
	Client string `wire:"1,name"`
	Task   uint64 `wire:"2"`
}

// TaskProgress tells how a task comes on: from a server's edge to the home, and with
// Asker and Key from there to who asked.
type TaskProgress struct {
	Client string `wire:"1"`
	Task   uint64 `wire:"2"`
	Asker  string `wire:"3"`
	Key    string `wire:"4"`
	ID     string `wire:"5"`
	Body   []byte `wire:"6"`
}

func (*QueuesMessage) message() {}

func (*TaskRequest) registryMessage() {}

func (*TaskRenew) registryMessage() {}

func (*TaskAccepted) registryMessage() {}

func (*TaskAnswer) registryMessage() {}

func (*TaskPoll) registryMessage() {}

func (*TaskPolled) registryMessage() {}

func (*TaskCancel) registryMessage() {}

func (*TaskAck) registryMessage() {}

func (*TaskServing) registryMessage() {}

func (*TaskGive) registryMessage() {}

func (*TaskStop) registryMessage() {}

func (*TaskDone) registryMessage() {}

func (*TaskTaken) registryMessage() {}

func (*TaskProgress) registryMessage() {}
