package playerlog

import "bytes"

const zeroedMessage = "the line has a block of zero bytes; messages may have been overwritten"

var zeroBlock [16]byte

// zeroedAt returns where a line has a block of zeros, as a power failure leaves them, or -1.
// Taking them for spaces would hide the lost lines, and join the two around them.
func zeroedAt(line []byte) int { return bytes.Index(line, zeroBlock[:]) }
