package robots

import (
	"callboard/bridge/config"
	"callboard/player"
	"callboard/subscribe/view"
)

// ClipWriter writes the clips of the rules that record. clipwriter.Writer implements and documents it.
type ClipWriter interface {
	Start() (stop func())
	SetRules([]config.Rule)
	NewRecorder(robot string, world func() string) ClipRecorder
}

// ClipRecorder cuts the clips of one robot. clipwriter.Recorder implements and documents it.
type ClipRecorder interface {
	SetRules(rules []config.Rule, compares func(rule int) bool)
	Up([]*player.Device)
	Down(isStopped bool)
	Known(*player.Device)
	Arrive(player.Reading)
	Observe(*view.Arrival)
	Sent(h player.Header, payload any)
	Lost(count uint64)
	Rose(rule int)
	SetSilent(rule int, silent bool)
	EndIfQuiet()
}

// noClipWriter is the default of Config.Clips.
type noClipWriter struct{}

func (noClipWriter) Start() func()                                  { return func() {} }
func (noClipWriter) SetRules([]config.Rule)                         {}
func (noClipWriter) NewRecorder(string, func() string) ClipRecorder { return noClipRecorder{} }

type noClipRecorder struct{}

func (noClipRecorder) SetRules([]config.Rule, func(int) bool) {}
func (noClipRecorder) Up([]*player.Device)                    {}
func (noClipRecorder) Down(bool)                              {}
func (noClipRecorder) Known(*player.Device)                   {}
func (noClipRecorder) Arrive(player.Reading)                  {}
func (noClipRecorder) Observe(*view.Arrival)                  {}
func (noClipRecorder) Sent(player.Header, any)                {}
func (noClipRecorder) Lost(uint64)                            {}
func (noClipRecorder) Rose(int)                               {}
func (noClipRecorder) SetSilent(int, bool)                    {}
func (noClipRecorder) EndIfQuiet()                            {}
