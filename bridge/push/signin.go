package push

import (
	"net/http"
	"strings"

	"callboard/subscribe/protocol"
)

const signInAdvice = "Reload this page, and enter a token of this broker as the password. The user name can be anything.\n"

// refuseToken answers 401: with sentences if a browser is opening a page, and with JSON otherwise.
func refuseToken(w http.ResponseWriter, r *http.Request, given bool) {
	opensPage := strings.Contains(r.Header.Get("Accept"), "text/html")
	w.Header().Set("Cache-Control", "no-store")
	switch {
	case opensPage && given:
		text(w, http.StatusUnauthorized, "The token is wrong.\n\n"+signInAdvice)
	case opensPage: // a browser forgets a refused password, and asks without one when its dialog is cancelled
		text(w, http.StatusUnauthorized, "The token is missing or wrong.\n\n"+signInAdvice)
	case given:
		refuse(w, http.StatusUnauthorized, protocol.Unauthorized, "the token is unknown; expected one of this broker, as Authorization: Bearer, or Basic with the token as password")
	default:
		refuse(w, http.StatusUnauthorized, protocol.Unauthorized, "a token is needed; expected Authorization: Bearer, or Basic with the token as password")
	}
}
