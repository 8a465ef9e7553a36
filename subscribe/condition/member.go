package condition

import (
	"bytes"

	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// packedMember is the member of an object that a selected expression is written to.
type packedMember struct {
	name   string
	packer *protocol.Packer
}

func (m packedMember) appendList(dst []byte, numbers []float64) []byte {
	return view.AppendList(dst, m.name, numbers, m.packer)
}

// AppendMember is AppendValue for a member of an object. It gives a long list of numbers to the packer.
func (p *Program) AppendMember(dst []byte, m *Machine, e *Env, name string, packer *protocol.Packer) ([]byte, error) {
	e.member = packedMember{name, packer}
	appended, err := p.AppendValue(dst, m, e)
	e.member = packedMember{}
	if !bytes.HasPrefix(appended[len(dst):], []byte("[")) { // the expression has failed, perhaps after it gave its list
		packer.Truncate(len(dst))
	}
	return appended, err
}
