package playerlog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"net/netip"
)

// host reads the host column: Player's packed address, a dotted IPv4 address or
// a name. Names are never resolved. Each maps to an address in the reserved
// range 240.0.0.0/4, which keeps the hosts of a merged log apart.
func (r *parser) host(line *Line) uint32 {
	token, _, ok := r.text.value("a host")
	if !ok {
		return 0
	}
	packed, n := parseInt(token)
	if n == len(token) {
		return uint32(packed)
	}
	if bytes.EqualFold(token, []byte("localhost")) {
		return 0
	}
	name := string(token)
	if ip, err := netip.ParseAddr(name); err == nil && ip.Is4() {
		return binary.LittleEndian.Uint32(ip.AsSlice())
	}
	if !bytes.ContainsFunc(token, notInHostName) {
		line.HostName = name
	}
	if n > 0 { // readlog takes the leading digits
		return uint32(packed)
	}
	return crc32.ChecksumIEEE(token) | 0xf0
}

func notInHostName(c rune) bool {
	return !('a' <= c|0x20 && c|0x20 <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '.' || c == '_')
}
