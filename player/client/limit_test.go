package client

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"callboard/player"
)

func TestOverlongDeviceListIsRefusedInPlainWords(t *testing.T) {
	const count = player.MaxDevices + 1
	body := make([]byte, 8+16*count)
	binary.BigEndian.PutUint32(body, count)
	binary.BigEndian.PutUint32(body[4:], count)
	err := new(session).list(answer{body: body})
	if !errors.Is(err, ErrTooManyDevices) || !strings.Contains(err.Error(), "the server lists 4097, and the limit is 4096") {
		t.Errorf("the error is %v", err)
	}
	if err := new(session).list(answer{body: body[:100]}); err == nil || errors.Is(err, ErrTooManyDevices) {
		t.Errorf("a list that is cut short gives %v", err)
	}
}
