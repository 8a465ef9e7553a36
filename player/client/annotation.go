package client

import (
	"strings"

	"callboard/player"
	"callboard/player/iface"
)

// AnnotationRelay is a Relay that also passes annotations on.
type AnnotationRelay interface {
	Relay
	// Annotated reports a change since Listed, before the Data that it applies to.
	Annotated(dev player.Addr, a player.Annotation)
}

// wantsAnnotations reports whether the session asks for annotations. It never
// asks real Player.
func (s *session) wantsAnnotations() bool {
	return s.cfg.Annotations && strings.HasSuffix(s.version, ours)
}

// annotation handles a message with the header of an annotation.
func (s *session) annotation(h player.Header, body []byte) error {
	d := s.byID[id(h.Addr)]
	a, err := iface.ParseAnnotation(body)
	if d != nil && a.Topic.Equal(d.Annotation.Topic) {
		a.Topic = d.Annotation.Topic
	}
	switch {
	case d == nil && err == nil && a.Topic != nil && s.opensByName(h.Addr):
		s.addAnnounced(h.Addr, a)
		return nil
	case d == nil || err != nil: // a plug-in interface may use the subtype for a request
		return s.answer(h, body)
	case s.upAt.IsZero() && d.hasEarly: // it must not overtake the buffered readings
		return s.data(h, body)
	case a == d.Annotation:
		return nil
	}
	d.Annotation = a
	if a.Disconnected {
		d.expectOutage()
	}
	if relay, ok := s.cfg.Relay.(AnnotationRelay); ok && !s.upAt.IsZero() {
		relay.Annotated(d.Addr, a)
	}
	if d.byName && d.Dormant {
		s.topicDescribed(d)
		return nil
	}
	s.changed(d)
	return nil
}
