package statuscmd

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
)

func TestAPIBehindAProxy(t *testing.T) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer s3cret" {
			t.Errorf("%s got no token", r.RequestURI)
		}
		switch r.RequestURI {
		case "/robots/api/why", "/robots/api/standby", "/robots/api/standby/switch":
			io.WriteString(w, "{}")
		case "/moved/api/standby":
			http.Redirect(w, r, "/", http.StatusFound)
		default:
			t.Errorf("the token went to %s", r.RequestURI)
			http.NotFound(w, r)
		}
	}))
	defer site.Close()
	host := "ws://" + site.Listener.Addr().String()
	config := callboard.Config{Token: "s3cret"}
	for _, broker := range []string{host + "/robots/ws", host + "/robots/ws?a=b", site.URL + "/robots/", site.URL + "/robots"} {
		config.Brokers = []string{broker}
		if _, err := cmdclient.AskWhy(t.Context(), config, why.Question{Robot: "r0"}); err != nil {
			t.Error(err)
		}
		if _, err := standing(t.Context(), config, broker); err != nil {
			t.Error(err)
		}
		if _, err := sideCall(t.Context(), config, broker, http.MethodPost, "/switch"); err != nil {
			t.Error(err)
		}
	}
	if _, err := standing(t.Context(), config, host+"/moved/ws"); err == nil || !strings.Contains(err.Error(), "302 Found") {
		t.Errorf("a redirect gave %v; expected an error with its status", err)
	}
}
