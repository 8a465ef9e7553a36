package push

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
)

// minCompressed is the size in bytes below which gzip saves no packet.
const minCompressed = 1000

// cacheableFiles serves files like http.FileServerFS, but through answerCacheable.
func cacheableFiles(files fs.FS) http.Handler {
	others := http.FileServerFS(files) // folders and errors
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/")
		if name == "" {
			name = "index.html"
		}
		body, err := fs.ReadFile(files, name)
		if err != nil {
			others.ServeHTTP(w, r)
			return
		}
		contentType := mime.TypeByExtension(path.Ext(name))
		if contentType == "" {
			contentType = http.DetectContentType(body)
		}
		answerCacheable(w, r, contentType, body)
	})
}

// answerCacheable sends a body compressed, or 304 if the client has it. A client must ask before
// each use, and the ETag depends only on the body, so no cache outlives an upgrade or a downgrade.
func answerCacheable(w http.ResponseWriter, r *http.Request, contentType string, body []byte) {
	tag := fmt.Sprintf(`"%.12x"`, sha256.Sum256(body))
	h := w.Header()
	h.Set("ETag", "W/"+tag) // weak, because both encodings share it
	h.Set("Cache-Control", "private, no-cache")
	h.Set("X-Content-Type-Options", "nosniff")
	isCompressible := len(body) >= minCompressed && contentType != "image/png"
	if isCompressible {
		h.Add("Vary", "Accept-Encoding")
	}
	if strings.Contains(r.Header.Get("If-None-Match"), tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	if isCompressible && acceptsGzip(r) {
		h.Set("Content-Encoding", "gzip")
		body = gzipped(body)
	}
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	_, _ = w.Write(body) // the client may have gone
}

func acceptsGzip(r *http.Request) bool {
	for offer := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		coding, parameters, _ := mime.ParseMediaType(offer)
		if coding == "gzip" {
			weight, err := strconv.ParseFloat(parameters["q"], 64)
			return err != nil || weight > 0
		}
	}
	return false
}

func gzipped(body []byte) []byte {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(body) // a buffer does not fail
	_ = w.Close()
	return compressed.Bytes()
}
