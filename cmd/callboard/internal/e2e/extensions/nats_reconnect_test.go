//go:build unix

package extensions

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/rig"
)

// erringNATS forwards connections to a NATS server. After a call of fail, each existing one gets
// an error that nats.go does not know, in place of its next PONG. The next one is refused.
func erringNATS(s natsSite, server string) (url string, fail func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.check(err)
	var running sync.WaitGroup
	var generation, failures, reconnects atomic.Int64
	s.Cleanup(running.Wait)
	s.Cleanup(func() { listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		upstream, err := net.Dial("tcp", strings.TrimPrefix(server, "nats://"))
		if err != nil {
			return
		}
		running.Go(func() {
			io.Copy(upstream, client)
			upstream.Close()
		})
		own := generation.Load()
		isRefused := own > 0 && reconnects.Add(1) == 1
		for lines := bufio.NewReader(upstream); err == nil; {
			var line string
			line, err = lines.ReadString('\n')
			if line == "PONG\r\n" && (isRefused || own != generation.Load()) {
				io.WriteString(client, "-ERR 'Something New'\r\n")
				io.Copy(io.Discard, lines)
				failures.Add(1)
				return
			}
			io.WriteString(client, line)
		}
	}
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { forward(client) })
		}
	})
	return "nats://" + listener.Addr().String(), func() {
		generation.Add(1)
		rig.Of(s.T).Until("the client has hung up", func() bool { return failures.Load() > 0 })
	}
}

func TestUnknownNATSErrorIsFollowedByAReconnect(t *testing.T) {
	serve := func(s natsSite, table, url string) {
		s.write("b.toml", fmt.Sprintf("%s\nnats = [%q]\n", table, url))
		s.start("serve --config b.toml --listen 127.0.0.1:0 --data data")
	}
	for stream, start := range map[string]func(s natsSite, url string){
		"KV_b-lease":             func(s natsSite, url string) { serve(s, "[store]\nstream = 'b'\nlease = 1", url) },
		"KV_callboard-fleet-lab": func(s natsSite, url string) { serve(s, "[pool]\nname = 'lab'", url) },
		"callboard-relay-me": func(s natsSite, url string) {
			s.start("relay laser.count>0 --client me --subject scans --nats " + url + " --broker " + s.demo())
		},
	} {
		t.Run(stream, func(t *testing.T) {
			t.Parallel()
			s := newNATSSite(t)
			server := s.server("").URL()
			js := s.jetStream(config.NATS{Servers: []string{server}})
			written := func() uint64 {
				found, err := js.Stream(s.ctx, stream)
				if err != nil {
					return 0
				}
				return found.CachedInfo().State.LastSeq
			}
			url, fail := erringNATS(s, server)
			start(s, url)
			rig.Of(t).Until("it writes", func() bool { return written() > 0 })
			fail()
			before := written()
			rig.Of(t).Until("it writes again", func() bool { return written() > before+10 })
		})
	}
}
