package iface

import "callboard/player"

// ReqPlayerProbe is the request with which a broker asks a Callboard server for a robot's clock.
// Its body is empty, or a DeviceDriverinfo that names a device. See "Probes" in player/server/DESIGN.md.
const ReqPlayerProbe uint8 = 241

// The flags in the last byte of a probe's reply.
const (
	probeAnyRate = 1 << iota
	probeOtherClocks
)

// EncodeClockReport returns the body of a probe's reply. The clock is the reply's timestamp.
func EncodeClockReport(report player.ClockReport) []byte {
	var flags byte
	if report.MayRunAtAnyRate {
		flags |= probeAnyRate
	}
	if report.HasOtherClocks {
		flags |= probeOtherClocks
	}
	return []byte{0, 0, 0, flags}
}

// DecodeClockReport takes the timestamp and body of a probe's reply. An empty body has no flags.
func DecodeClockReport(timestamp float64, body []byte) player.ClockReport {
	report := player.ClockReport{Clock: timestamp}
	if len(body) == 4 {
		report.MayRunAtAnyRate = body[3]&probeAnyRate != 0
		report.HasOtherClocks = body[3]&probeOtherClocks != 0
	}
	return report
}
