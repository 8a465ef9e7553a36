package push

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"mime"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"reflect"
	"time"

	"github.com/gorilla/websocket"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// Clips are the files that a broker's rules have recorded.
type Clips interface {
	// List returns the clips that the grant covers, newest first.
	List(grant clientapi.Grant) ([]clientapi.Clip, error)
	// Find returns a listed clip, if the grant covers every robot in it.
	Find(ctx context.Context, name string, grant clientapi.Grant) (clientapi.Clip, error)
	// View connects to the HTTP server of a clip's viewer. Each opening has its own.
	View(ctx context.Context, clip clientapi.Clip, opening string) (net.Conn, error)
}

// ErrNoClip is the answer for a clip that does not exist or that the token does not cover.
var ErrNoClip error = &protocol.Problem{Code: protocol.NotFound, Message: "no such clip"}

func (s *Server) routeClips(mux *http.ServeMux, api func(pattern string, h http.Handler)) {
	api("clips", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		all, err := s.config.Clips.List(grantOf(r))
		if err != nil {
			refuseClip(w, err)
			return
		}
		answerJSON(w, http.StatusOK, append(protocol.AppendJSON(nil, all), '\n'))
	}))
	api("clips/{name}", s.withClip(download))
	mux.Handle("GET /clips/{name}/{$}", s.ours(s.allowed(s.withClip(openClip))))
	for _, method := range []string{"GET", "POST"} {
		mux.Handle(method+" /clips/{name}/{opening}/{path...}", s.ours(s.allowed(s.withClip(s.viewClip))))
	}
}

func (s *Server) withClip(serve func(http.ResponseWriter, *http.Request, clientapi.Clip)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clip, err := s.config.Clips.Find(r.Context(), r.PathValue("name"), grantOf(r))
		if err != nil {
			refuseClip(w, err)
			return
		}
		serve(w, r, clip)
	})
}

func refuseClip(w http.ResponseWriter, err error) {
	status, code := http.StatusServiceUnavailable, protocol.Unavailable
	if p, ok := errors.AsType[*protocol.Problem](err); ok {
		switch code, err = p.Code, errors.New(p.Message); code {
		case protocol.NotFound:
			status = http.StatusNotFound
		case protocol.Forbidden:
			status = http.StatusForbidden
		}
	}
	refuse(w, status, code, err.Error())
}

func download(w http.ResponseWriter, r *http.Request, clip clientapi.Clip) {
	const minPace = 16 << 10 // bytes/s that a download must average
	file, err := os.Open(clip.Path)
	if errors.Is(err, fs.ErrNotExist) {
		err = ErrNoClip
	}
	if err != nil {
		refuseClip(w, err)
		return
	}
	defer file.Close()
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": clip.Name}))
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	deadline := time.Now().Add(time.Minute + time.Duration(clip.Bytes/minPace)*time.Second)
	_ = http.NewResponseController(w).SetWriteDeadline(deadline) // fails only if the client has gone
	http.ServeContent(w, r, "", time.Time{}, file)
}

// openClip redirects to a new viewer, which starts at the event whatever others have played.
// The location is relative, because a proxy may add a path prefix.
func openClip(w http.ResponseWriter, _ *http.Request, clip clientapi.Clip) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", rand.Text()+"/#"+url.Values{"view": {"robot"}, "robot": {clip.Robot}}.Encode())
	w.WriteHeader(http.StatusSeeOther)
}

// viewClip passes a request on to a viewer, which has no tokens or origins of its own.
func (s *Server) viewClip(w http.ResponseWriter, r *http.Request, clip clientapi.Clip) {
	if !s.mayUse(r) {
		s.refuseOrigin(w, r)
		return
	}
	if websocket.IsWebSocketUpgrade(r) && !connOf(r).Keep() {
		refuse(w, http.StatusServiceUnavailable, protocol.Overloaded, noRoom)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.sessionContext, cancel)()
	check := func() {
		if now, ok, _ := s.shown(r); !ok || !reflect.DeepEqual(now.grant, grantOf(r)) || !s.mayUse(r) {
			cancel()
		}
	}
	s.viewing.Store(r, check)
	defer s.viewing.Delete(r)
	check() // SetAccess may have run since the token was checked
	conn, err := s.config.Clips.View(ctx, clip, r.PathValue("opening"))
	if err != nil {
		refuseClip(w, err)
		return
	}
	defer conn.Close()
	proxy := httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL = &url.URL{Scheme: "http", Host: "localhost", Path: "/" + r.PathValue("path")}
			p.Out.Host = ""
			p.Out.Header.Del("Origin")
			p.Out.Header.Del("Authorization")
			maps.DeleteFunc(p.Out.Header, func(name string, _ []string) bool { return isProxyHeader(name) })
		},
		Transport: &http.Transport{
			DisableKeepAlives: true, DisableCompression: true,
			DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) { refuseClip(w, err) },
		ErrorLog:     slog.NewLogLogger(s.config.Logger.Handler(), slog.LevelDebug),
	}
	proxy.ServeHTTP(w, r.WithContext(ctx))
}
