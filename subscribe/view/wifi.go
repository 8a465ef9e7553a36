package view

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// Wifi is the radio stations that are heard, the strongest link, and the own
// interface.
type Wifi struct {
	Count      int       `expr:"count" doc:"number of stations"`
	Qual       float64   `expr:"qual" doc:"the best link's quality; its numeric values are NaN if there is none"`
	Level      float64   `expr:"level" doc:"the best link's signal"`
	Noise      float64   `expr:"noise" doc:"the best link's noise"`
	Freq       float64   `expr:"freq" unit:"MHz" doc:"the best link's frequency"`
	ESSID      string    `expr:"essid" doc:"the best link's network"`
	Throughput int       `expr:"throughput" doc:"the local interface's rate, in the driver's unit"`
	Bitrate    int       `expr:"bitrate" doc:"the local interface's rate, in the driver's unit"`
	Mode       int       `expr:"mode" doc:"1: auto, 2: ad hoc, 3: managed, 4: master, 5: repeater, 6: secondary"`
	QualType   int       `expr:"qual_type" doc:"the unit of signal and noise, 1: dBm, 2: relative to the maximum, 3: unknown"`
	MaxQual    int       `expr:"maxqual" doc:"the maximum quality"`
	MaxLevel   int       `expr:"maxlevel" doc:"the maximum level"`
	MaxNoise   int       `expr:"maxnoise" doc:"the maximum noise"`
	AP         string    `expr:"ap" doc:"the access point"`
	Quals      []float64 `expr:"quals" doc:"the quality of each link"`
	Levels     []float64 `expr:"levels" doc:"the signal of each link"`
	Noises     []float64 `expr:"noises" doc:"the noise of each link"`
	Freqs      []float64 `expr:"freqs" unit:"MHz" doc:"the frequency of each link"`
	ESSIDs     []string  `expr:"essids" doc:"the network of each link"`
	MACs       []string  `expr:"macs" doc:"the hardware address of each link"`
	IPs        []string  `expr:"ips" doc:"the IP address of each link"`
	Stamp
}

func (w *Wifi) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.WifiData)
	if !ok {
		return false
	}
	w.Count, w.Throughput, w.Bitrate, w.Mode, w.QualType = len(d.Links), int(d.Throughput), int(d.Bitrate), int(d.Mode), int(d.QualType)
	w.MaxQual, w.MaxLevel, w.MaxNoise = int(d.MaxQual), decibel(d.MaxLevel), decibel(d.MaxNoise)
	setText(&w.AP, d.AP[:])
	w.Quals, w.Levels, w.Noises, w.Freqs = w.Quals[:0], w.Levels[:0], w.Noises[:0], w.Freqs[:0]
	w.ESSIDs, w.MACs, w.IPs = w.ESSIDs[:0], w.MACs[:0], w.IPs[:0]
	best := -1
	for i := range d.Links {
		l := &d.Links[i]
		w.Quals, w.Levels = append(w.Quals, float64(l.Qual)), append(w.Levels, signalLevel(l.Level, d.QualType))
		w.Noises, w.Freqs = append(w.Noises, signalLevel(l.Noise, d.QualType)), append(w.Freqs, measured(float64(l.Freq), 0))
		w.ESSIDs, w.MACs, w.IPs = append(w.ESSIDs, iface.GoString(l.ESSID)), append(w.MACs, iface.GoString(l.MAC)), append(w.IPs, iface.GoString(l.IP))
		if best < 0 || l.Qual > d.Links[best].Qual {
			best = i
		}
	}
	w.Qual, w.Level, w.Noise, w.Freq, w.ESSID = math.NaN(), math.NaN(), math.NaN(), math.NaN(), ""
	if best >= 0 {
		w.Qual, w.Level, w.Noise, w.Freq, w.ESSID = w.Quals[best], w.Levels[best], w.Noises[best], w.Freqs[best], w.ESSIDs[best]
	}
	return true
}

// signalLevel returns a link's signal or noise level, or NaN if the card does not
// measure it. linuxwifi drops the sign: it sends the kernel's dBm as 8 bits, where
// 0 is unknown, or those of /proc/net/wireless as 16 bits, where -256 is unknown.
func signalLevel(raw, unit uint32) float64 {
	level := decibel(raw)
	switch {
	case raw >= 0xff00 && raw <= 0xffff:
		level -= 0x10000
	case unit == iface.WifiQualDBm && (raw == 0 || raw >= 64 && raw <= 0xff):
		level -= 0x100
	}
	return measured(float64(level), -256)
}

// decibel reads a level: those in dBm are mostly negative, although Player
// sends them without a sign.
func decibel(level uint32) int { return int(int32(level)) }
