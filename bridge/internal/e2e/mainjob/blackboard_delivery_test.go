package mainjob

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/replay"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
)

// boardReplay is a broker with a gateway, and a paused replay in which position.x rises
// from 0 to 1 at each whole second.
type boardReplay struct {
	t      *testing.T
	broker *bridge.Bridge
	log    *rig.Log
}

// newBoardReplay takes a speed of 0 for max.
func newBoardReplay(t *testing.T, rises int, speed float64) *boardReplay {
	var text bytes.Buffer
	w, err := playerlog.NewWriter(playerlog.WriterConfig{W: &text})
	if err != nil {
		t.Fatal(err)
	}
	for step := range 2 * rises {
		device := player.Addr{Robot: 6665, Interf: player.InterfacePosition2D}
		h := player.Header{Addr: device, Type: player.Data, Subtype: 1, Timestamp: float64(step+1) / 2}
		if err := w.Write(h, &iface.Position2DData{Pos: iface.Pose2D{Px: float64(step % 2)}}); err != nil {
			t.Fatal(err)
		}
	}
	sources := []replay.Source{brokertest.Recorded(t, "rises.log", text.Bytes())}
	_, addresses := serveReplay(t, replay.Config{Sources: sources, Paused: true, Speed: speed})
	c := config.Default()
	c.Broker.Listen = "127.0.0.1:0"
	c.Broker.Data = t.TempDir()
	c.Gateway.Listen = "127.0.0.1:0"
	c.Limits.Inbox.Count = 400
	c.Players = []config.Player{{Address: addresses[0], Robot: "r0"}}
	log := rig.Of(t).NewLog("broker")
	broker := brokertest.StartAs(t, bridge.Config{Config: c, Logger: log.Logger()})
	time.Sleep(time.Second)
	return &boardReplay{t: t, broker: broker, log: log}
}

func (r *boardReplay) resume() {
	command := callboard.Command{Robot: "r0", Name: "pause", Args: []any{"off"}}
	if _, err := brokertest.Attach(r.t, r.broker).Command(r.t.Context(), command); err != nil {
		r.t.Fatal(err)
	}
}

// expectLosses checks the sum of the logged losses whose reason contains a string.
func (r *boardReplay) expectLosses(reason string, want int) {
	r.t.Helper()
	time.Sleep(2 * time.Second)
	sum := 0
	for _, line := range regexp.MustCompile(`lost matches.* count=(\d+) reason=(.*)`).FindAllStringSubmatch(r.log.String(), -1) {
		if count, _ := strconv.Atoi(line[1]); strings.Contains(line[2], reason) {
			sum += count
		}
	}
	if sum != want {
		r.t.Errorf("%d losses were logged for %q, expected %d", sum, reason, want)
	}
}

// boardProgram is a Player program that reads only when the test says so.
type boardProgram struct {
	t       *testing.T
	conn    net.Conn
	reader  *bufio.Reader
	matches map[string][]float64 // times by condition
}

func (r *boardReplay) connect(conditions ...string) *boardProgram {
	conn, err := rig.Of(r.t).Dial(r.t.Context(), r.broker.GatewayPorts()[0].Address)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { conn.Close() })
	p := &boardProgram{t: r.t, conn: conn, reader: bufio.NewReader(conn), matches: map[string][]float64{}}
	p.check(conn.SetReadDeadline(time.Now().Add(3 * time.Minute)))
	p.readBytes(player.BannerSize)
	p.request(player.InterfacePlayer, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Pull})
	for _, interf := range []player.Interface{player.InterfacePosition2D, player.InterfaceBlackboard} {
		p.request(player.InterfacePlayer, player.PlayerDev, &iface.DeviceReq{Addr: player.Addr{Interf: interf}, Access: player.AccessOpen})
	}
	for _, condition := range conditions {
		if p.subscribe(condition, "callboard") != player.Ack {
			r.t.Fatalf("%s was refused", condition)
		}
	}
	return p
}

func (p *boardProgram) check(err error) {
	if err != nil {
		for condition, times := range p.matches {
			p.t.Logf("%s: %d matches", condition, len(times))
		}
		p.t.Fatal(err)
	}
}

func (p *boardProgram) readBytes(count int) []byte {
	raw := make([]byte, count)
	_, err := io.ReadFull(p.reader, raw)
	p.check(err)
	return raw
}

// readData records matches, and returns the type of the first message that is not data.
func (p *boardProgram) readData() player.Type {
	for {
		h, err := player.ParseHeader(p.readBytes(player.HeaderSize))
		p.check(err)
		body := p.readBytes(int(h.Size))
		if h.Type != player.Data {
			return h.Type
		}
		if h.Interf == player.InterfaceBlackboard {
			var entry iface.BlackboardEntry
			p.check(iface.Decode(body, &entry))
			key := iface.GoString(entry.Key)
			p.matches[key] = append(p.matches[key], h.Timestamp)
		}
	}
}

func (p *boardProgram) request(interf player.Interface, subtype uint8, payload any) player.Type {
	raw, err := iface.AppendMessage(nil, player.Header{Addr: player.Addr{Interf: interf}, Type: player.Request, Subtype: subtype}, payload)
	p.check(err)
	_, err = p.conn.Write(raw)
	p.check(err)
	return p.readData()
}

func (p *boardProgram) subscribe(key, group string) player.Type {
	entry := &iface.BlackboardEntry{Key: iface.CString(key), Group: iface.CString(group)}
	return p.request(player.InterfaceBlackboard, iface.ReqBlackboardSubscribeToKey, entry)
}

func (p *boardProgram) pullRound() {
	p.request(player.InterfacePlayer, player.PlayerData, nil)
	p.readData()
}

// expectRises reads the first rises, each once and in order.
func (p *boardProgram) expectRises(condition string, count int) {
	p.t.Helper()
	for len(p.matches[condition]) < count {
		p.pullRound()
	}
	for i, at := range p.matches[condition] {
		if at != float64(i+1) {
			p.t.Fatalf("%s: match %d has the time %v", condition, i+1, at)
		}
	}
}

const boardRise = "position.x > 0.5"

func TestBlackboardReplaceRuleKeepsMatches(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newBoardReplay(t, 3, 1)
		p := r.connect(boardRise, "position.x > 0.6")
		rule := &iface.AddReplaceRuleReq{Interf: -1, Index: -1, Type: int32(player.Data), Subtype: -1, Replace: 1}
		p.request(player.InterfacePlayer, player.PlayerAddReplaceRule, rule)
		r.resume()
		time.Sleep(5 * time.Second)
		p.expectRises(boardRise, 3)
		p.expectRises("position.x > 0.6", 3)
	})
}

func TestBlackboardReplayWaitsForASleepingProgram(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newBoardReplay(t, 5000, 0)
		p := r.connect(boardRise)
		r.resume()
		time.Sleep(2 * time.Second)
		p.expectRises(boardRise, 5000)
		r.expectLosses("", 0)
	})
}

func TestBlackboardWaitingReplayAnswersTheProgram(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newBoardReplay(t, 2000, 0)
		p := r.connect(boardRise)
		r.resume()
		time.Sleep(2 * time.Second)
		start := time.Now()
		const getGeometry = 1
		p.request(player.InterfacePosition2D, getGeometry, nil)
		if took := time.Since(start); took > time.Second {
			t.Errorf("the reply took %v", took)
		}
		p.expectRises(boardRise, 2000)
	})
}

func TestBlackboardReplayResumesIfAProgramNeverReads(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newBoardReplay(t, 10_500, 0)
		frozen := r.connect(boardRise)
		reading := r.connect(boardRise)
		r.resume()
		reading.expectRises(boardRise, 10_500)
		r.expectLosses("not reading", 500)
		frozen.expectRises(boardRise, 9000)
		frozen.conn.Close()
		r.expectLosses("disconnected", 10_000-len(frozen.matches[boardRise]))
	})
}

func TestBlackboardSlowProgramLosesOnlyItsOwnLiveMatches(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const rises = 1000
		r := newBoardReplay(t, rises, 100)
		slow := r.connect(boardRise)
		reading := r.connect(boardRise)
		r.resume()
		start := time.Now()
		reading.expectRises(boardRise, rises)
		if took := time.Since(start); took > 11*time.Second {
			t.Errorf("10 s of matches took %v", took)
		}
		var times []float64
		for len(times) == 0 || times[len(times)-1] < rises {
			slow.pullRound()
			times = slow.matches[boardRise]
		}
		if len(times) == rises {
			t.Fatal("the inbox did not overflow")
		}
		r.expectLosses("overflow", rises-len(times))
	})
}

func TestBlackboardLogsRefusedAndBlindConditions(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newBoardReplay(t, 10, 1)
		p := r.connect("laser.min < 1")
		if p.subscribe("laser.mim < 1", "callboard") != player.Nack || p.subscribe(boardRise, "calboard") != player.Nack {
			t.Error("a mistake was accepted")
		}
		r.resume()
		time.Sleep(5 * time.Second)
		for _, want := range []string{
			`is refused.*robot=r0 condition="laser.mim < 1" error=.*mim`,
			`is refused.*the group is .*calboard`,
			`is blind.*condition="laser.min < 1" cause="no laser`,
		} {
			if !regexp.MustCompile(want).MatchString(r.log.String()) {
				t.Errorf("the log lacks %s", want)
			}
		}
	})
}
