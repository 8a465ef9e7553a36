package callboard_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"log"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/clienttest"
)

// logLines receives what slog.Default prints.
type logLines chan string

func captureDefaultLog(t *testing.T) logLines {
	lines := make(logLines, 100)
	before := log.Writer()
	log.SetOutput(lines)
	t.Cleanup(func() { log.SetOutput(before) })
	return lines
}

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func (l logLines) expect(t *testing.T, want string) {
	t.Helper()
	select {
	case line := <-l:
		if !strings.Contains(line, want) {
			t.Errorf("logged %q, want %q", line, want)
		}
	case <-time.After(10 * time.Second):
		t.Fatalf("%q was not logged", want)
	}
}

func TestUnsendableAnswerFailsOnlyItsTask(t *testing.T) {
	lines := captureDefaultLog(t)
	client, err := callboard.Dial(t.Context(), callboard.Config{Brokers: []string{startBroker(t)}, CBOR: true})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	answers := map[string]any{
		"infinite":     math.Inf(1),
		"not UTF-8":    json.RawMessage("\"\xff\""),
		"deep":         json.RawMessage(strings.Repeat("[", 70) + strings.Repeat("]", 70)),
		"long as CBOR": slices.Repeat([]float64{0.5}, 150_000),
		"error":        errors.New("no dock"),
		"empty error":  errors.New(""),
	}
	_, err = client.Serve("docks", func(_ context.Context, task *callboard.Task) (any, error) {
		answer := answers[strings.Trim(string(task.Body), `"`)]
		failure, _ := answer.(error)
		return answer, failure
	})
	if err != nil {
		t.Fatal(err)
	}
	for name := range answers {
		_, err := client.Request(t.Context(), callboard.Request{Queue: "docks", Body: name})
		var refusal *callboard.Error
		if !errors.As(err, &refusal) || refusal.Code != "failed" {
			t.Fatalf("%s: %v, want failed", name, err)
		}
		lines.expect(t, "task failed queue=docks")
	}
	if _, err := client.Request(t.Context(), callboard.Request{Queue: "docks"}); err != nil {
		t.Error(err)
	}
}

func TestRejectedCertificateIsReported(t *testing.T) {
	lines := captureDefaultLog(t)
	config := callboard.Config{Brokers: []string{clienttest.Down(t), clienttest.Untrusted(t)}}
	if _, err := callboard.Dial(t.Context(), config); !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("Dial: %v", err)
	}
	if len(lines) > 0 {
		t.Errorf("Dial also logged %q", <-lines)
	}
	client, err := callboard.New(config)
	if err != nil {
		t.Fatal(err)
	}
	go client.Run(t.Context())
	t.Cleanup(func() { <-client.Done() })
	lines.expect(t, "certificate was rejected")
}
