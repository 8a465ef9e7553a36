package push

import (
	"net/http"

	"callboard/subscribe/protocol"
)

// returnPassword answers GET /api/token with the token that the request has as its password.
// Browsers hide their sign-in dialog from scripts, and the web UI needs the token to fail over.
//
// The token is empty for pages of other origins, and for a bearer token, which a proxy may have
// added. On a broker without tokens it is empty too, because the password is then a proxy's.
func (s *Server) returnPassword(w http.ResponseWriter, r *http.Request) {
	var answer struct {
		Token string `json:"token"`
	}
	isSameOrigin := len(r.Header.Values("Origin")) == 0 // a GET that another origin can read has the header
	if isSameOrigin && s.access.Load().tokens.required() {
		_, answer.Token, _ = r.BasicAuth()
	}
	answerJSON(w, http.StatusOK, append(protocol.AppendJSON(nil, answer), '\n'))
}
