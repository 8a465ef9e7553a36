package push

import (
	"crypto/sha256"
	"crypto/subtle"
	"strings"

	"callboard/bridge/clientapi"
)

// Token is a secret and what it allows.
type Token struct {
	Secret string
	Grant  clientapi.Grant
}

// everything is the grant of a broker without tokens.
var everything = clientapi.Grant{Subscribe: true, Command: true, Serve: true, Request: true, Publish: true}

// digest is the hash of a secret that a client presented.
type digest [sha256.Size]byte

func digestOf(secret string) digest { return sha256.Sum256([]byte(strings.TrimSpace(secret))) }

// tokens finds what a secret allows.
type tokens struct {
	hashes [][sha256.Size]byte
	grants []clientapi.Grant
}

func newTokens(list []Token) *tokens {
	t := &tokens{}
	for _, k := range list {
		t.hashes = append(t.hashes, sha256.Sum256([]byte(k.Secret)))
		t.grants = append(t.grants, k.Grant)
	}
	return t
}

// required reports whether anything needs a token at all.
func (t *tokens) required() bool { return len(t.grants) > 0 }

// grant returns what a secret allows. It takes as long whichever it is: equal
// lengths are compared, all of them, in constant time.
func (t *tokens) grant(hash digest) (clientapi.Grant, bool) {
	if !t.required() {
		return everything, true
	}
	found := -1
	for i := range t.hashes {
		if subtle.ConstantTimeCompare(hash[:], t.hashes[i][:]) == 1 {
			found = i
		}
	}
	if found < 0 {
		return clientapi.Grant{}, false
	}
	return t.grants[found], true
}
