package main

import (
	"bytes"
	"net"
	"strings"
	"testing"
)

// refusingAddress returns an address that refuses connections until the test ends.
// It is the local end of a connection, so nothing else gets its port.
func refusingAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}
	conn, err := dialer.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.LocalAddr().String()
}

func TestBrokerFromEnvironment(t *testing.T) {
	run := func(url string, args ...string) string {
		var out bytes.Buffer
		p := &program{name: "callboard", stdout: &out, stderr: &out, getenv: func(name string) string {
			return map[string]string{"CALLBOARD_URL": url}[name]
		}}
		p.run(t.Context(), args)
		return out.String()
	}
	// The missing token ends the command before it can dial the default address.
	if got := run("ftp://x", "status", "--token-file", "absent"); !strings.Contains(got, "CALLBOARD_URL: ") {
		t.Fatalf("an invalid URL: %s", got)
	}
	set, flag := refusingAddress(t), refusingAddress(t)
	for _, c := range []struct {
		want string
		args []string
	}{
		{"no broker answers at " + set + ":", []string{"status"}},
		{"no broker answers at " + flag + ":", []string{"status", "--broker", flag}},
		{"no broker answered at " + set, []string{"watch", "true", "--timeout", "0.1"}},
	} {
		if got := run(set, c.args...); !strings.Contains(got, c.want) {
			t.Errorf("%q: got %q, want %q", c.args, got, c.want)
		}
	}
}
