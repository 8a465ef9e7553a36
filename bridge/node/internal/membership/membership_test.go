package membership

import (
	"context"
	"testing"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/bridge/robots/poses"
	"callboard/subscribe/protocol"
)

type noRobots struct{}

func (noRobots) AwaitReady(context.Context) error { return nil }

func (noRobots) Forget(string) (protocol.Forgotten, bool) { return protocol.Forgotten{}, false }

func TestForgetRemovesStoredMember(t *testing.T) {
	local, _ := peerstest.Robots(t)
	member := members.Member{Robot: "r9", Broker: "b2"}
	isRemoved := false
	roll := New(Config{
		Network: peerstest.Alone(t), Remote: poses.MembersOf(local.Poses()), Local: noRobots{},
		StoreLater: func(records []api.Record) {
			isRemoved = *records[0].(*api.PutRecord) == api.PutRecord{Space: api.SpaceMembers, Key: member.Key()}
		},
	})
	roll.Restore(api.Values{member.Key(): api.EncodeValue(member)}, nil)
	q := question{Members: membersQuestion{Forget: &forgetQuestion{Robot: "r9", Second: true}}}
	peerstest.ExpectAnswer(t, roll.Network, q, `{"robots":null,"members":{"forget":{"robot":"r9","second":true}}}`, `"robot":true`)
	if !isRemoved {
		t.Error("the member is still stored")
	}
}
