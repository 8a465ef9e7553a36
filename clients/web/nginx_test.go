package web_test

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/systemtest"
	"callboard/sim/simtest"
)

// testNginx uses the web UI through the manual's nginx example, and through common mistakes in it.
func testNginx(t *testing.T, chromium context.Context) {
	const secret = "s3cret-of-the-proxy"
	broker := start(t, configure(t, simtest.Wander(t, 1, "r0")[0], secret))
	// The proxy's certificate is self-signed.
	if _, err := chromedp.Call(chromium, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, from, to, path, status, advice string }{
		{name: "example"},
		{name: "subpath", from: "location / ", to: "location /robots/ ", path: "/robots"},
		{name: "no Host", from: "proxy_set_header Host $http_host;", status: "HTTP 403", advice: "Host header"},
		{name: "no port", from: "$http_host;", to: "$host;", status: "HTTP 403", advice: "with its port"},
		{name: "no Upgrade", from: "proxy_set_header Upgrade $http_upgrade;", status: "WebSocket failed", advice: "Upgrade"},
	} {
		t.Run(c.name, func(t *testing.T) {
			url := "https://any:" + secret + "@" + startNginx(t, broker.URL, c.from, c.to) + c.path
			if c.status == "" {
				p := open(t, chromium, url)
				p.until(`callboard.map.world === "hall"`)
				p.condition("laser.min < 99")
				p.until(`callboard.notifications.total > 3`)
				return
			}
			p := visit(t, chromium, url)
			p.until(fmt.Sprintf(`document.querySelector("#connection-text").textContent.includes(%q)`, c.status))
			p.until(fmt.Sprintf(`document.querySelector("#map-empty:not([hidden])")?.textContent.includes(%q)`, c.advice))
			p.shot("nginx " + c.name)
		})
	}
}

// startNginx runs the example on loopback with one replacement, and returns its address.
func startNginx(t *testing.T, broker, from, to string) string {
	t.Helper()
	nginx, dir := systemtest.Tool(t, "../..", "nginx"), t.TempDir()
	example, err := os.ReadFile("../../docs/examples/nginx.conf")
	if err != nil {
		t.Fatal(err)
	}
	address, err := benchtest.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	site := strings.NewReplacer("listen 443", "listen "+address, "http://127.0.0.1:8800", broker, "/etc/nginx", dir).Replace(string(example))
	site = strings.Replace(site, from, to, 1)
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		site += kind + "_temp_path tmp;\n"
	}
	cert, key := selfSigned(t)
	main := "daemon off; master_process off; pid nginx.pid; error_log stderr; events {} http { access_log off;\n" + site + "}"
	for name, body := range map[string][]byte{"nginx.conf": []byte(main), "callboard.crt": cert, "callboard.key": key} {
		if err := os.WriteFile(filepath.Join(dir, name), body, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(nginx, "-p", dir, "-c", "nginx.conf")
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() { cmd.Wait(); close(exited) }()
	t.Cleanup(func() { cmd.Process.Kill(); <-exited })
	for timeout := time.After(patience); ; {
		if conn, err := net.Dial("tcp", address); err == nil {
			conn.Close()
			return address
		}
		select {
		case <-exited:
			t.Fatal("nginx exited")
		case <-timeout:
			t.Fatal("nginx does not listen")
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// selfSigned returns httptest's certificate and key as PEM.
func selfSigned(t *testing.T) (cert, key []byte) {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}
