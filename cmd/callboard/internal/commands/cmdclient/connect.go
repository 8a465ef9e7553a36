package cmdclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"callboard/bridge/beacon"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/clock"
	"callboard/internal/safefile"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// DefaultBroker is where a broker listens unless told otherwise.
const DefaultBroker = "ws://127.0.0.1:8800/ws"

// Flags are those of every command that attaches to a broker.
func Flags() []cli.Flag {
	return []cli.Flag{
		cmdutil.Repeated("broker", "`URL` of a broker, ws://HOST:PORT/ws; repeat to add fallback brokers (default $CALLBOARD_URL, or "+DefaultBroker+")"),
		&cli.StringFlag{Name: "token-file", Usage: "`FILE` containing the access token for the broker"},
		&cli.StringFlag{Name: "ca", Usage: "`FILE` with the certificates to trust for wss:// (PEM; default the system's)"},
	}
}

// BrokerVariable replaces DefaultBroker, as in the client libraries.
const BrokerVariable = "CALLBOARD_URL"

// ImpliedBroker is the broker of a command without --broker.
func ImpliedBroker(env *cmdutil.Env) string { return cmp.Or(env.Getenv(BrokerVariable), DefaultBroker) }

// Connection makes the client's configuration of those flags.
func Connection(env *cmdutil.Env, c *cli.Context, logger *slog.Logger) (callboard.Config, error) {
	config := callboard.Config{Brokers: cmdutil.TextsOf(c, "broker"), Logger: logger, AllowLate: true}
	if env.Host != nil {
		config.Dial = env.Host.DialContext
		config.Jitter = env.Host.Jitter
	}
	from := "--broker"
	if len(config.Brokers) == 0 {
		config.Brokers, from = []string{ImpliedBroker(env)}, BrokerVariable
	}
	for _, url := range config.Brokers {
		if _, err := callboard.BrokerURL(url); err != nil {
			return config, cmdutil.Usagef("%s: %s", from, strings.TrimPrefix(err.Error(), "callboard: "))
		}
	}
	if file := c.String("token-file"); file != "" {
		token, err := safefile.ReadNamedText(file, safefile.MaxPEM)
		if err != nil {
			return config, fmt.Errorf("reading the token: %w", err)
		}
		if config.Token = strings.TrimSpace(string(token)); config.Token == "" {
			return config, fmt.Errorf("reading the token: %s is empty", file)
		}
	}
	if file := c.String("ca"); file != "" {
		roots, err := safefile.CertPool(file)
		if err != nil {
			return config, fmt.Errorf("reading the certificates: %w", err)
		}
		config.TLS = &tls.Config{RootCAs: roots}
	}
	return config, nil
}

// Attaching does as begin for a command that attaches to a broker.
func Attaching(env *cmdutil.Env, c *cli.Context, least, most int, what string) ([]string, callboard.Config, error) {
	args, logger, err := env.Begin(c, least, most, what)
	if err != nil {
		return nil, callboard.Config{}, err
	}
	config, err := Connection(env, c, logger)
	return args, config, err
}

// hearTime is how long brokers are listened for: their heartbeat and a little.
const hearTime = 1500 * time.Millisecond

// BeaconFlags say where brokers are heard that announce themselves.
func BeaconFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "beacon-group", Usage: "multicast `ADDRESS:PORT` for broker discovery", Value: beacon.DefaultGroup.String()},
		cmdutil.Repeated("beacon-interface", "`NAME` of a network interface for broker discovery (repeatable; default loopback only)"),
	}
}

// Hearing is where to listen for brokers.
func Hearing(c *cli.Context, logger *slog.Logger) (beacon.ListenConfig, error) {
	group, err := netip.ParseAddrPort(c.String("beacon-group"))
	if err != nil || !group.Addr().Is4() || !group.Addr().IsMulticast() || group.Port() == 0 {
		return beacon.ListenConfig{}, cmdutil.Usagef("--beacon-group %q, expected an IPv4 multicast address and a port, such as %s", c.String("beacon-group"), beacon.DefaultGroup)
	}
	interfaces := cmdutil.TextsOf(c, "beacon-interface")
	if len(interfaces) == 0 {
		interfaces = beacon.Loopback()
	}
	return beacon.ListenConfig{Network: beacon.Network{Group: group, Interfaces: interfaces}, Logger: logger}, nil
}

// Hear listens for brokers: of those that are heard it returns the one with the
// lowest id, "" if there is none.
func Hear(ctx context.Context, where beacon.ListenConfig) (url string) {
	ctx, cancel := context.WithTimeout(ctx, hearTime)
	defer cancel()
	lowest := ""
	_ = beacon.Listen(ctx, where, func(b beacon.Beacon) { // it was checked
		if lowest == "" || b.Broker < lowest {
			lowest, url = b.Broker, b.URL
		}
	})
	return url
}

// Dial attaches, or says what to do about it.
func Dial(ctx context.Context, config callboard.Config) (*callboard.Client, error) {
	client, err := callboard.Dial(ctx, config)
	if err != nil {
		return nil, ExplainDial(config, err)
	}
	return client, nil
}

// OutOfReach reports whether an attempt failed since no broker answered, which
// may change.
func OutOfReach(err error) bool {
	if errors.Is(err, callboard.ErrOldBroker) {
		return false
	}
	var refused *callboard.Error
	if errors.As(err, &refused) {
		return refused.Code == protocol.Unavailable || refused.Code == protocol.Overloaded
	}
	var unknown *net.DNSError
	if errors.As(err, &unknown) {
		return unknown.IsTemporary || unknown.IsTimeout
	}
	var network net.Error
	return errors.As(err, &network) && !errors.As(err, new(*net.AddrError)) // an address that is none stays so
}

// ExplainDial says what to do about a failed attempt.
func ExplainDial(config callboard.Config, err error) error {
	var refused *callboard.Error
	switch {
	case errors.Is(err, callboard.ErrOldBroker): // also beside brokers that are down
		return err
	case errors.Is(err, syscall.ECONNREFUSED) && !errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("no broker answers at %s: is one running? `callboard demo` starts one with robots, `callboard serve` one for yours", strings.Join(config.Brokers, ", "))
	case errors.As(err, &refused) && refused.Code == protocol.Unauthorized && config.Token == "":
		return fmt.Errorf("%w; specify the token file with --token-file", err)
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("%w; check the host name", err)
	case strings.Contains(err.Error(), "to an HTTPS server"): // as net/http answers
		return fmt.Errorf("%w; the broker uses TLS: use wss:// instead of ws://", err)
	case strings.Contains(err.Error(), `malformed HTTP status code "v.`): // Player's banner
		return fmt.Errorf("%s is a Player server, not a broker: `callboard serve --player HOST:PORT` starts a broker that reads it, on port 8800", strings.Join(config.Brokers, " or "))
	case errors.As(err, new(tls.RecordHeaderError)):
		return fmt.Errorf("%w; the broker does not use TLS: use ws:// instead of wss://", err)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("%w; specify the certificate to trust with --ca", err)
	}
	return err
}

// AnswerTime is how long send waits for an answer beyond the command's own
// time to live.
const AnswerTime = 10 * time.Second

// ExplainCommand makes wrong arguments a wrong use.
func ExplainCommand(err error) error {
	var e *callboard.Error
	if errors.As(err, &e) {
		if e.Code == protocol.BadMessage {
			return cmdutil.Usagef("%s", e.Message)
		}
		return fmt.Errorf("%s (%s)", e.Message, e.Code)
	}
	return err
}

// UnixNow returns the time in seconds since 1970.
func UnixNow() float64 { return float64(clock.New().Micro()) / 1e6 }
