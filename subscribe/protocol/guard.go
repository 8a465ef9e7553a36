package protocol

import (
	"bytes"
	"fmt"
)

const (
	guardFrom = 4 << 10   // smaller messages, in bytes, cannot become large
	maxValues = 1_000_000 // values in one message
)

// Guard refuses messages that would take many times their bytes once decoded:
// a hello of 64 MiB can list 20 million empty subscriptions. It decodes
// nothing. What is not JSON is for the decoder to tell.
func Guard(text []byte, subscriptions int) *Invalid {
	if len(text) < guardFrom || len(text) <= MaxMessage && carriesBody(text) {
		return nil
	}
	// Many subscriptions take many commas. The decoder stops at a fault; what comes before
	// it must be small.
	if bytes.Count(text, []byte{','}) < subscriptions || !Valid(text) {
		return guardValues(text)
	}
	var problem *Invalid
	members(text, func(name, value []byte) {
		if string(name) != "subscriptions" {
			return
		}
		n := 0
		Elements(value, func([]byte) { n++ })
		if n > subscriptions {
			problem = &Invalid{Code: Overloaded, Message: fmt.Sprintf("%d subscriptions in one message; expected at most %d", n, subscriptions)}
		}
	})
	if problem != nil {
		return problem
	}
	return guardValues(text)
}

// carriesBody reports whether a message begins as one whose bulk is passed on undecoded.
func carriesBody(text []byte) bool {
	return bytes.HasPrefix(text, []byte(`{"op":"`+OpRequest+`"`)) || bytes.HasPrefix(text, []byte(`{"op":"`+OpDone+`"`))
}

// guardValues counts what may be a value, that in strings too.
func guardValues(text []byte) *Invalid {
	if len(text) <= maxValues {
		return nil
	}
	n := bytes.Count(text, []byte{','}) + bytes.Count(text, []byte{'{'}) + bytes.Count(text, []byte{'['})
	if n > maxValues {
		return &Invalid{Code: TooCostly, Message: fmt.Sprintf("more than %d values in one message; expected fewer", maxValues)}
	}
	return nil
}

// SaysHello reports whether a message is a hello, even one that is wrong.
func SaysHello(text []byte) bool {
	hello := false
	valid := members(text, func(name, value []byte) { hello = hello || string(name) == "op" && unquote(value) == OpHello })
	return valid && hello
}
