package recording

import (
	"encoding/json"
	"errors"
	"fmt"

	"callboard/internal/mcap"
	"callboard/internal/problem"
)

// writeDescription stores a value as JSON in the named metadata record.
func (w *MCAPWriter) writeDescription(kind, name string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return fmt.Errorf("run: describing the %s: %w", kind, err)
	}
	return w.out.WriteMetadata(mcap.Metadata{Name: name, Metadata: map[string]string{clipKey: string(text)}})
}

// readMetadata decodes the first metadata record of an MCAP file that has a name. It returns nil if there is none.
func readMetadata[T any](f *File, name, what string) (*T, error) {
	m, err := f.metadata(name)
	if m == nil {
		return nil, err
	}
	var v T
	if err := json.Unmarshal([]byte(m.Metadata[clipKey]), &v); err != nil {
		return nil, fmt.Errorf("run: the %s description in %s: %w", what, f.name, err)
	}
	return &v, nil
}

func (f *File) metadata(name string) (*mcap.Metadata, error) {
	if f.format != MCAP {
		return nil, nil
	}
	s, err := f.summary()
	if err != nil {
		return nil, err
	}
	if s == nil {
		return f.streamedMetadata()[name], nil
	}
	for _, x := range s.Metadata {
		if x.Name == name {
			return s.ReadMetadata(x)
		}
	}
	return nil, nil
}

// streamMetadata reads a whole file that has no summary, for its metadata by name. Later readers report any damage.
func (f *File) streamMetadata() map[string]*mcap.Metadata {
	all := map[string]*mcap.Metadata{}
	in, err := f.stream()
	if err != nil {
		return all
	}
	r, err := mcap.NewReader(mcap.ReaderConfig{R: in, Name: f.name, Metadata: func(m *mcap.Metadata) error {
		if all[m.Name] == nil && m.Name != indexMetadata {
			all[m.Name] = new(*m)
		}
		return nil
	}})
	if err != nil {
		return all
	}
	defer r.Close()
	for err == nil || errors.As(err, new(*problem.Problem)) {
		_, err = r.Next()
	}
	return all
}
