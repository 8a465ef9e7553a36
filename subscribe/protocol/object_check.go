package protocol

// CheckObject returns an error if an object is packed or CBOR, and is damaged.
func CheckObject(object []byte) error {
	if !IsCBOR(object) {
		return CheckPacked(object)
	}
	const usualGrowth = 2 // of CBOR that becomes text
	r := &cborReader{b: object, out: make([]byte, 0, usualGrowth*len(object))}
	r.item(0)
	if r.tooDeep != nil { // Seal has no such limit, so this is no sign of damage
		return nil
	}
	if r.at != len(object) {
		r.wrong("more than one item")
	}
	return r.err
}
