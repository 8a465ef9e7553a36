package clientapi

import (
	"bytes"
	"testing"
)

func TestClientsShareAConversion(t *testing.T) {
	const clients, robots = 10, 10
	var c conversions
	var readings [robots][]byte
	for i := range readings {
		readings[i] = []byte{byte(i)}
	}
	count := 0
	convert := func(reading []byte) []byte {
		count++
		return bytes.Clone(reading)
	}
	for _, reading := range readings {
		for range clients {
			c.get(reading, convert)
		}
	}
	if count != robots {
		t.Errorf("%d conversions of %d readings", count, robots)
	}
	for range clients {
		for _, reading := range readings {
			if got := c.get(reading, convert); !bytes.Equal(got, reading) {
				t.Fatalf("got %v for %v", got, reading)
			}
		}
	}
}
