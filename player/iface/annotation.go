package iface

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"callboard/player"
)

// SubtypeAnnotation is the subtype of a message that carries a device's
// player.Annotation. It is Callboard's extension: no interface of Player uses
// the subtype, and Lookup does not know it.
const SubtypeAnnotation uint8 = 240

// WantAnnotations, as the DriverName of the DeviceReq that opens a device, asks
// for its annotations; in a DeviceDriverinfo, for the current one. Other servers ignore that field in a request.
const WantAnnotations = "callboard:annotations\x00"

// The body is XDR: version, flags and source as 32-bit integers, then doubles.
// The ordinal follows as a 32-bit integer if it is known or the reading is replayed,
// and then the lag of a replayed reading as a double. With annotationExtended, both are present,
// and are followed by the tilt as 6 doubles, the unreported fields and the string of unopened devices.
// With annotationTopic, the strings of topicFields follow those.
// With annotationTrial, the trial follows the declared period as a 32-bit integer.
const (
	annotationVersion = 1
	annotationHead    = 3 * 4
	annotationNumbers = 10
	annotationSize    = annotationHead + 8*annotationNumbers

	annotationExtended = 1 << 16 // among the flags
	annotationTopic    = 1 << 17
	annotationForeign  = 1 << 18 // Topic.Foreign
	annotationTrial    = 1 << 24

	annotationReportsResets  = 1 << 25
	annotationSimulatorTrial = 1 << 26

	extensionStart = annotationSize + 4 + 8
	extensionSize  = 6*8 + 4 + 4 // without the bytes of the string
)

// annotationFields returns the flags, lowest bit first, and the numbers in wire order.
func annotationFields(a *player.Annotation) ([15]*bool, [annotationNumbers]*float64) {
	m, c := &a.Mount, &a.Correction
	return [...]*bool{&a.Simulated, &a.Silent, &a.HasMinRange, &a.HasMount, &a.Base, &a.Pinned, &a.Pending, &a.Published, &a.Replayed, &a.InvalidFree, &a.HasTilt, &a.Distinct, &a.Disconnected, &a.Carried, &a.Resetting},
		[...]*float64{&a.MinRange, &m.X, &m.Y, &m.Z, &m.Roll, &m.Pitch, &m.Yaw, &c.X, &c.Y, &c.Yaw}
}

// IsAnnotation reports whether h is the header of an annotation.
func IsAnnotation(h player.Header) bool {
	return h.Type == player.Ack && h.Subtype == SubtypeAnnotation
}

// AppendAnnotation appends a whole message to dst: an Ack of subtype
// SubtypeAnnotation with the address, time and sequence number of h.
func AppendAnnotation(dst []byte, h player.Header, a player.Annotation) []byte {
	h.Type, h.Subtype, h.Size = player.Ack, SubtypeAnnotation, annotationSize
	bits := declarationFlags(a.Declared)
	hasPeriod := bits&declaresPeriod != 0
	extended := a.HasTilt || a.Unreported != 0 || a.Unopened != "" || a.Topic != nil || hasPeriod || a.Trial != 0
	if extended {
		bits |= annotationExtended
		h.Size = uint32(extendedSize(&a))
	} else if a.Replayed {
		h.Size += 4 + 8
	} else if a.Ordinal != 0 {
		h.Size += 4
	}
	if a.Topic != nil {
		bits |= annotationTopic
	}
	if hasPeriod {
		h.Size += 8
	}
	if a.Trial != 0 {
		bits |= annotationTrial
		h.Size += 4
	}
	if a.Topic != nil && a.Topic.Foreign {
		bits |= annotationForeign
	}
	if a.ReportsResets {
		bits |= annotationReportsResets
	}
	if a.HasSimulatorTrial {
		bits |= annotationSimulatorTrial
	}
	flags, numbers := annotationFields(&a)
	for i, set := range flags {
		if *set {
			bits |= 1 << i
		}
	}
	dst = binary.BigEndian.AppendUint32(h.Append(dst), annotationVersion)
	dst = binary.BigEndian.AppendUint32(dst, bits)
	dst = binary.BigEndian.AppendUint32(dst, uint32(a.Source))
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(*n))
	}
	if a.Ordinal != 0 || a.Replayed || extended {
		dst = binary.BigEndian.AppendUint32(dst, a.Ordinal)
	}
	if a.Replayed || extended {
		dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(a.Lag))
	}
	if extended {
		dst = appendExtension(dst, &a)
	}
	if hasPeriod {
		dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(a.Declared.Period))
	}
	if a.Trial != 0 {
		dst = binary.BigEndian.AppendUint32(dst, a.Trial)
	}
	return dst
}

// ParseAnnotation decodes the body of an annotation. It ignores unknown flags and
// trailing bytes, so that fields can be added without a new version.
func ParseAnnotation(body []byte) (player.Annotation, error) {
	var a player.Annotation
	if len(body) < annotationSize {
		return a, fmt.Errorf("annotation has %d bytes, expected at least %d", len(body), annotationSize)
	}
	if version := binary.BigEndian.Uint32(body); version != annotationVersion {
		return a, fmt.Errorf("annotation has version %d, expected %d", version, annotationVersion)
	}
	bits, source := binary.BigEndian.Uint32(body[4:]), binary.BigEndian.Uint32(body[8:])
	if source > uint32(player.SourceOrigin) {
		return a, fmt.Errorf("annotation has pose source %d, expected 0 to %d", source, player.SourceOrigin)
	}
	a.Source = player.PoseSource(source)
	a.ReportsResets = bits&annotationReportsResets != 0
	a.HasSimulatorTrial = bits&annotationSimulatorTrial != 0
	flags, numbers := annotationFields(&a)
	for i, set := range flags {
		*set = bits&(1<<i) != 0
	}
	for i, n := range numbers {
		*n = math.Float64frombits(binary.BigEndian.Uint64(body[annotationHead+8*i:]))
		if math.IsNaN(*n) || math.IsInf(*n, 0) {
			return player.Annotation{}, errors.New("annotation contains NaN or infinity, expected finite numbers")
		}
	}
	if rest := body[annotationSize:]; len(rest) >= 4 {
		a.Ordinal = binary.BigEndian.Uint32(rest)
	}
	if a.Replayed = a.Replayed && len(body) >= annotationSize+4+8; a.Replayed {
		a.Lag = math.Float64frombits(binary.BigEndian.Uint64(body[annotationSize+4:]))
		if math.IsNaN(a.Lag) || math.IsInf(a.Lag, 0) {
			return player.Annotation{}, errors.New("annotation has a lag of NaN or infinity, expected a finite number")
		}
	}
	if bits&annotationExtended != 0 {
		if err := parseExtension(body[min(extensionStart, len(body)):], &a, bits&annotationTopic != 0); err != nil {
			return player.Annotation{}, err
		}
	}
	if a.Topic != nil {
		a.Topic.Foreign = bits&annotationForeign != 0
	}
	rest := body[min(extendedSize(&a), len(body)):]
	declared, err := parseDeclaration(bits, rest)
	if err != nil {
		return player.Annotation{}, err
	}
	a.Declared = declared
	if bits&declaresPeriod != 0 {
		rest = rest[8:]
	}
	if bits&annotationTrial != 0 {
		if len(rest) < 4 {
			return player.Annotation{}, errors.New("annotation ends before its trial")
		}
		a.Trial = binary.BigEndian.Uint32(rest)
	}
	return a, nil
}

func tiltFields(t *player.Tilt) [6]*float64 {
	return [...]*float64{&t.Z, &t.Roll, &t.Pitch, &t.VZ, &t.VRoll, &t.VPitch}
}

func appendExtension(dst []byte, a *player.Annotation) []byte {
	for _, n := range tiltFields(&a.Tilt) {
		dst = binary.BigEndian.AppendUint64(dst, math.Float64bits(*n))
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(a.Unreported))
	dst = appendPadded(dst, a.Unopened)
	if a.Topic != nil {
		for _, text := range topicFields(a.Topic) {
			dst = appendPadded(dst, *text)
		}
	}
	return dst
}

func appendPadded(dst []byte, text string) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(text)))
	dst = append(dst, text...)
	return append(dst, make([]byte, -len(text)&3)...)
}

func topicFields(t *player.Topic) [6]*string {
	return [...]*string{&t.Name, &t.Namespace, &t.Type, &t.Encoding, &t.Definition, &t.Problem}
}

func parseTopic(body []byte) (*player.Topic, error) {
	t := new(player.Topic)
	for _, text := range topicFields(t) {
		if len(body) < 4 || uint64(binary.BigEndian.Uint32(body)) > uint64(len(body)-4) {
			return nil, errors.New("annotation ends within the description of its topic")
		}
		end := 4 + int(binary.BigEndian.Uint32(body))
		*text = string(body[4:end])
		body = body[min((end+3)&^3, len(body)):]
	}
	return t, nil
}

func parseExtension(body []byte, a *player.Annotation, hasTopic bool) (err error) {
	if len(body) < extensionSize {
		return fmt.Errorf("annotation has an extension of %d bytes, expected at least %d", len(body), extensionSize)
	}
	for _, n := range tiltFields(&a.Tilt) {
		if a.HasTilt {
			*n = math.Float64frombits(binary.BigEndian.Uint64(body))
		}
		if math.IsNaN(*n) || math.IsInf(*n, 0) {
			return errors.New("annotation has a tilt of NaN or infinity, expected finite numbers")
		}
		body = body[8:]
	}
	a.Unreported = player.Unreported(binary.BigEndian.Uint32(body))
	length := binary.BigEndian.Uint32(body[4:])
	names := body[8:]
	if uint64(length) > uint64(len(names)) {
		return fmt.Errorf("annotation has %d bytes of device names, expected %d", len(names), length)
	}
	a.Unopened = string(names[:length])
	if hasTopic {
		a.Topic, err = parseTopic(names[min((int(length)+3)&^3, len(names)):])
	}
	return err
}
