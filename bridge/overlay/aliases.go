package overlay

import (
	"iter"

	"callboard/bridge/extensions/tasks"
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
)

// Configuration, identifiers and statistics.
type (
	Config           = api.Config
	Mode             = api.Mode
	Limits           = api.Limits
	QueueConfig      = api.QueueConfig
	Reconfigure      = api.Reconfigure
	Instant          = api.Instant
	Duration         = api.Duration
	BrokerID         = api.BrokerID
	Stamp            = api.Stamp
	Epoch            = api.Epoch
	Session          = api.Session
	Key              = api.Key
	Turn             = api.Turn
	Reading          = api.Reading
	Stats            = api.Stats
	MessageCounts    = api.MessageCounts
	Limit            = api.Limit
	Subscription     = api.Subscription
	Requirement      = api.Requirement
	Bound            = api.Bound
	Hash             = api.Hash
	ClientInfo       = api.ClientInfo
	SubscriptionInfo = api.SubscriptionInfo
	SourceInfo       = api.SourceInfo
	KeyInfo          = api.KeyInfo
	RouteInfo        = network.RouteInfo
	TaskCounts       = tasks.TaskCounts
	QueueInfo        = tasks.QueueInfo
	TaskInfo         = tasks.TaskInfo
)

// Inputs of Broker.Step, and their parts.
type (
	Input         = api.Input
	Conn          = api.Conn
	Handle        = api.Handle
	Restore       = api.Restore
	Start         = api.Start
	Tick          = api.Tick
	Hello         = api.Hello
	Subscribe     = api.Subscribe
	Update        = api.Update
	Unsubscribe   = api.Unsubscribe
	Ack           = api.Ack
	Disconnected  = api.Disconnected
	Advertise     = api.Advertise
	Withdraw      = api.Withdraw
	RobotState    = api.RobotState
	Matched       = api.Matched
	Hit           = api.Hit
	Installed     = api.Installed
	RunFailed     = api.RunFailed
	TestsSkipped  = api.TestsSkipped
	LinkUp        = api.LinkUp
	LinkCosts     = api.LinkCosts
	LinkCost      = api.LinkCost
	LinkDown      = api.LinkDown
	FrameReceived = api.FrameReceived
	Ask           = api.Ask
	Answer        = api.Answer
	Serve         = api.Serve
	Unserve       = api.Unserve
	RequestTask   = api.RequestTask
	CancelTask    = api.CancelTask
	DoneTask      = api.DoneTask
	ProgressTask  = api.ProgressTask
	AckTask       = api.AckTask
	Executed      = api.Executed
)

// Results of Broker.Outputs, and their parts.
type (
	Output       = api.Output
	Send         = api.Send
	Notify       = api.Notify
	Close        = api.Close
	Heartbeat    = api.Heartbeat
	Install      = api.Install
	Uninstall    = api.Uninstall
	Frame        = api.Frame
	Link         = api.Link
	Asked        = api.Asked
	Answered     = api.Answered
	RobotRefused = api.RobotRefused
	QueueDoubled = api.QueueDoubled
	Execute      = api.Execute
)

// Messages between brokers, and their parts.
type (
	Message            = api.Message
	SubscribeMessage   = api.SubscribeMessage
	SetChange          = api.SetChange
	Member             = api.Member
	Missing            = api.Missing
	RefreshMessage     = api.RefreshMessage
	HeadMessage        = api.HeadMessage
	ForkMessage        = api.ForkMessage
	UnsubscribeMessage = api.UnsubscribeMessage
	GoneMessage        = api.GoneMessage
	NotifyMessage      = api.NotifyMessage
	KeyHit             = api.KeyHit
	FetchID            = api.FetchID
	FetchMessage       = api.FetchMessage
	ReplayMessage      = api.ReplayMessage
	ItemKind           = api.ItemKind
	Item               = api.Item
	EventMessage       = api.EventMessage
	RobotCount         = api.RobotCount
	BrokenMessage      = api.BrokenMessage
	LinkState          = api.LinkState
	Cost               = api.Cost
	BulletinMessage    = api.BulletinMessage
	ClientPlace        = api.ClientPlace
	KnownMessage       = api.KnownMessage
	KnownBulletin      = api.KnownBulletin
	RoutedMessage      = api.RoutedMessage
	RegistryMessage    = api.RegistryMessage
	Register           = api.Register
	Advertisement      = api.Advertisement
	Refusals           = api.Refusals
	Refusal            = api.Refusal
	RegisterAgain      = api.RegisterAgain
	Lookup             = api.Lookup
	ClientLookup       = api.ClientLookup
	Want               = api.Want
	Sources            = api.Sources
	ClientSources      = api.ClientSources
	SourceBroker       = api.SourceBroker
	Watch              = api.Watch
	Robots             = api.Robots
	Availability       = api.Availability
	Told               = api.Told
	HeldState          = api.HeldState
	Recall             = api.Recall
	Recalled           = api.Recalled
	Salvaged           = api.Salvaged
	Call               = api.Call
	CallAnswer         = api.CallAnswer
	Why                = api.Why
	QueuesMessage      = api.QueuesMessage
	QueueAd            = api.QueueAd
	TaskRequest        = api.TaskRequest
	TaskRenew          = api.TaskRenew
	TaskAccepted       = api.TaskAccepted
	TaskAnswer         = api.TaskAnswer
	TaskPoll           = api.TaskPoll
	TaskPolled         = api.TaskPolled
	TaskWaiting        = api.TaskWaiting
	TaskCancel         = api.TaskCancel
	TaskAck            = api.TaskAck
	TaskServing        = api.TaskServing
	TaskServe          = api.TaskServe
	TaskGive           = api.TaskGive
	TaskStop           = api.TaskStop
	TaskDone           = api.TaskDone
	TaskTaken          = api.TaskTaken
	TaskProgress       = api.TaskProgress
)

// Results of Broker.Records, and their parts.
type (
	Record                 = api.Record
	StampRecord            = api.StampRecord
	ClaimRecord            = api.ClaimRecord
	SessionRecord          = api.SessionRecord
	SessionEnded           = api.SessionEnded
	SubscriptionRecord     = api.SubscriptionRecord
	SubscriptionEnded      = api.SubscriptionEnded
	EntryRecord            = api.EntryRecord
	EntrySubscription      = api.EntrySubscription
	EntrySubscriptionEnded = api.EntrySubscriptionEnded
	EntryEnded             = api.EntryEnded
	GivenRecord            = api.GivenRecord
	GivenHit               = api.GivenHit
	AckedRecord            = api.AckedRecord
	GapRecord              = api.GapRecord
	PassedRecord           = api.PassedRecord
	StateRecord            = api.StateRecord
	StatesEnded            = api.StatesEnded
	ToldRecord             = api.ToldRecord
	TaskRecord             = api.TaskRecord
	TaskHeldRecord         = api.TaskHeldRecord
	TaskAnsweredRecord     = api.TaskAnsweredRecord
	TaskEndedRecord        = api.TaskEndedRecord
)

// Enumerations and defaults.
const (
	ModeOne                = api.ModeOne
	ModeEvery              = api.ModeEvery
	ReplayBytes            = api.ReplayBytes
	StepMembers            = api.StepMembers
	Second                 = api.Second
	ItemNotification       = api.ItemNotification
	ItemGap                = api.ItemGap
	ItemPassed             = api.ItemPassed
	CostOne                = api.CostOne
	MaxCost                = api.MaxCost
	WhyOverflow            = api.WhyOverflow
	WhyExpired             = api.WhyExpired
	WhyLost                = api.WhyLost
	LimitMemory            = api.LimitMemory
	LimitDisk              = api.LimitDisk
	LimitClients           = api.LimitClients
	LimitSubscriptionBytes = api.LimitSubscriptionBytes
)

// NewReconfigure validates new values for Config.Queues and Config.Neighbours.
func NewReconfigure(queues []QueueConfig, neighbours bool) (*Reconfigure, error) {
	return api.NewReconfigure(queues, neighbours)
}

// Steps cuts the messages of a frame behind subscribes, so that the sets which come
// in a step have about as many members together. One set is taken in whole.
func Steps(messages []Message, members int) iter.Seq[[]Message] { return api.Steps(messages, members) }

// ParseSession reads the word of a welcome: what String wrote, and before it
// perhaps what tells the token.
func ParseSession(word string) (Session, error) { return api.ParseSession(word) }

// SourceWord is the word that clients know a sequence by: source broker and
// stamp. It is opaque to them.
func SourceWord(source BrokerID, stamp Stamp) string { return api.SourceWord(source, stamp) }

// ParseSourceWord reads what SourceWord wrote.
func ParseSourceWord(word string) (BrokerID, Stamp, error) { return api.ParseSourceWord(word) }

// Parts cuts the messages of a frame behind replays, so that about as many bytes
// of notifications are in each part. The parts are frames of their own: the
// first of them may arrive, and the others be lost with the link.
func Parts(messages []Message, bytes int) iter.Seq[[]Message] { return api.Parts(messages, bytes) }

// ClientOf returns the token and the id that a client's word is made of; the id of
// a client without one is "".
func ClientOf(word string) (owner, id string) { return api.ClientOf(word) }
