package mainjob

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"syscall"
	"testing"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/program"
	"callboard/player/playertest"
)

func TestBrokerFromEnvironment(t *testing.T) {
	run := func(url string, args ...string) string {
		var out bytes.Buffer
		env := &cmdutil.Env{Name: "callboard", Stdout: &out, Stderr: &out, Getenv: func(name string) string {
			return map[string]string{"CALLBOARD_URL": url}[name]
		}}
		program.Run(t.Context(), env, args)
		return out.String()
	}
	// The missing token ends the command before it can dial the default address.
	if got := run("ftp://x", "status", "--token-file", "absent"); !strings.Contains(got, "CALLBOARD_URL: ") {
		t.Fatalf("an invalid URL: %s", got)
	}
	set, flag := playertest.RefusingAddress(t), playertest.RefusingAddress(t)
	for _, c := range []struct {
		want string
		args []string
	}{
		{"no broker answers at " + set + ":", []string{"status"}},
		{"no broker answers at " + flag + ":", []string{"status", "--broker", flag}},
		{"no broker answered at " + set, []string{"watch", "true", "--timeout", "0.1"}},
	} {
		if got := run(set, c.args...); !strings.Contains(got, c.want) {
			t.Errorf("%q: got %q, want %q", c.args, got, c.want)
		}
	}
}

func TestCertificateErrorBesideABrokerThatIsDown(t *testing.T) {
	rejected := &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}
	err := cmdclient.ExplainDial(callboard.Config{}, errors.Join(syscall.ECONNREFUSED, rejected))
	if !strings.Contains(err.Error(), "--ca") {
		t.Errorf("got %q, want the remedy for the certificate", err)
	}
}
