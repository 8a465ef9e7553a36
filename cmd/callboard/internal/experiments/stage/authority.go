package stage

import (
	"crypto/rand"
	"encoding/binary"
	"os"
)

const (
	anyAddressFamily = 0xffff // FamilyWild
	cookieProtocol   = "MIT-MAGIC-COOKIE-1"
	cookieSize       = 16
)

// writeAuthority writes an Xauthority file with a new cookie, which only this user can read.
// The entry matches every host and display, because Xvfb picks its number after reading the file.
func writeAuthority(path string) error {
	cookie := make([]byte, cookieSize)
	rand.Read(cookie)
	const anyHost, anyDisplay = "", ""
	entry := binary.BigEndian.AppendUint16(nil, anyAddressFamily)
	for _, field := range []string{anyHost, anyDisplay, cookieProtocol, string(cookie)} {
		entry = binary.BigEndian.AppendUint16(entry, uint16(len(field)))
		entry = append(entry, field...)
	}
	return os.WriteFile(path, entry, 0o600)
}
