package gateway

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

const awayJSON = `[{"cause":"away","message":"gone","robots":["r0"]}]`

func (p *pullProgram) askBlindGroup(subtype uint8, want player.Type) {
	p.t.Helper()
	entry := &iface.BlackboardEntry{Key: iface.CString("true"), Group: iface.CString(blindGroup)}
	if got := p.request(player.InterfaceBlackboard, subtype, entry); got != want {
		p.t.Fatalf("got %s, expected %s", got, want)
	}
}

func (p *pullProgram) becomeBlind() {
	away := protocol.BlindCause{Cause: "away", Message: "gone", Robots: []string{"r0"}}
	p.broker.outbox().Send(&protocol.Blind{IDs: []string{"k1"}, Causes: []protocol.BlindCause{away}})
}

// expectBlindReports reads rounds until they have had enough blind reports, and compares those.
func (p *pullProgram) expectBlindReports(want ...string) {
	p.t.Helper()
	var got []string
	for len(got) < len(want) {
		p.request(player.InterfacePlayer, player.PlayerData, nil)
		for m := p.next(); m.Type != player.Synch; m = p.next() {
			var entry iface.BlackboardEntry
			if err := iface.Decode(m.Body, &entry); err != nil {
				p.t.Fatal(err)
			}
			if iface.GoString(entry.Group) != blindGroup {
				continue
			}
			if m.Timestamp != 12.5 {
				p.t.Errorf("a report has the time %v, expected the port's", m.Timestamp)
			}
			got = append(got, iface.GoString(string(entry.Data)))
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		p.t.Errorf("blind reports (-want +got):\n%s", diff)
	}
}

func TestBlindGroupRefusesAnUnknownCondition(t *testing.T) {
	simulatePullProgram(t, func(_ *testing.T, p *pullProgram) {
		p.askBlindGroup(iface.ReqBlackboardSubscribeToKey, player.Nack)
		p.askBlindGroup(iface.ReqBlackboardGetEntry, player.Nack)
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.askBlindGroup(iface.ReqBlackboardGetEntry, player.Ack)
	})
}

func TestBlindReportSurvivesAFullBacklog(t *testing.T) {
	simulatePullProgram(t, func(_ *testing.T, p *pullProgram) {
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.askBlindGroup(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.addMatches(maxUnread)
		time.Sleep(readPatience)
		p.becomeBlind()
		p.expectBlindReports(awayJSON)
	})
}

func TestBlindnessEndsAcrossARenewal(t *testing.T) {
	simulatePullProgram(t, func(_ *testing.T, p *pullProgram) {
		p.askBoard(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.askBlindGroup(iface.ReqBlackboardSubscribeToKey, player.Ack)
		p.becomeBlind()
		p.becomeBlind() // no change
		p.broker.outbox().Close(protocol.Unavailable, "restarting")
		synctest.Wait()
		p.expectBlindReports(awayJSON, "")
	})
}
