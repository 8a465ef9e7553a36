package robots

import (
	"slices"
	"strings"
	"sync"

	"callboard/player/iface"
)

// maxFields bounds the names that are remembered. Beyond it, any name may have been published.
const maxFields = 16384

// fields are the names of the custom fields that have been published or replayed.
type fields struct {
	mu    sync.Mutex
	names map[string]bool
}

func (f *fields) note(payload any) {
	if d, ok := payload.(*iface.CustomData); ok {
		for i := range d.Fields {
			f.add(d.Fields[i].Name)
		}
	}
}

func (f *fields) add(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.names == nil {
		f.names = map[string]bool{}
	}
	if !f.names[name] && len(f.names) < maxFields && iface.ValidCustomName(name) {
		f.names[strings.Clone(name)] = true
	}
}

// NoteField records that a custom field has been published at another broker.
func (r *Robots) NoteField(name string) { r.fields.add(name) }

// UnknownFields returns those of the custom fields that nobody is known to have published.
func (r *Robots) UnknownFields(names []string) []string { return r.fields.unknown(names) }

// UnknownFields returns those of the custom fields that nobody has published.
func (l *Local) UnknownFields(names []string) []string { return l.fields.unknown(names) }

// NotePublished records the custom fields of a reading that was accepted.
func (l *Local) NotePublished(payload any) { l.fields.note(payload) }

func (f *fields) unknown(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return f.names[name] || len(f.names) >= maxFields })
}
