package clientcmd

import "testing"

func TestSendDoesNotReadNullAsZero(t *testing.T) {
	if got := commandArguments([]string{"null", "0"}); got[0] != "null" || got[1] != 0.0 {
		t.Errorf("got %#v", got)
	}
}
