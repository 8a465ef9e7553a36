package recordingcmd

import (
	"testing"

	"callboard/subscribe/protocol"
)

func TestQueryCellsAreNoFormulas(t *testing.T) {
	o := &queryOutput{columns: []string{"text", "number"}}
	matched := protocol.Matched{ID: "-a\x1b", Values: []byte(`{"text":"=1+1","number":-1.5}`)}
	got := string(o.table("").AppendRows(nil, &protocol.Notify{Robot: "@SUM(1+1)", Interface: "laser", Time: 2, Subscriptions: []protocol.Matched{matched}}))
	if want := `,'@SUM(1+1),laser,0,2,"'-a ",,'=1+1,-1.5` + "\n"; got != want {
		t.Errorf("the row is %q, want %q", got, want)
	}
}
