//go:build !quick

package natscmd

import (
	"cmp"
	"fmt"
	"strings"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safefile"

	"github.com/nats-io/nats.go"
	"github.com/urfave/cli/v2"
)

// natsFlags say how NATS is reached.
func natsFlags() []cli.Flag {
	return []cli.Flag{
		cmdutil.Repeated("nats", "`URL` of a NATS server (repeat for other cluster members; default "+nats.DefaultURL+")"),
		&cli.StringFlag{Name: "nats-credentials", Usage: "`FILE` with NATS credentials (.creds)"},
		&cli.StringFlag{Name: "nats-user", Usage: "NATS user `NAME`"},
		&cli.StringFlag{Name: "nats-password-file", Usage: "`FILE` containing the NATS password"},
		&cli.StringFlag{Name: "nats-ca", Usage: "`FILE` with the certificates to trust for tls:// (PEM; default the system's)"},
		&cli.StringFlag{Name: "nats-cert", Usage: "`FILE` with the client certificate for NATS (PEM)"},
		&cli.StringFlag{Name: "nats-key", Usage: "`FILE` with the key of --nats-cert (PEM)"},
		&cli.BoolFlag{Name: "nats-tls-first", Usage: "start with the TLS handshake, for servers with handshake_first"},
		&cli.StringFlag{Name: "nats-token-file", Usage: "`FILE` containing the NATS token"},
		&cli.StringFlag{Name: "nats-domain", Usage: "`NAME` of the JetStream domain, when connecting through a leaf node"},
	}
}

// natsOf lets those flags change how it is.
func natsOf(c *cli.Context, to *config.NATS) error {
	if servers := cmdutil.TextsOf(c, "nats"); len(servers) > 0 {
		to.Servers = servers
	} else if to.Servers == nil {
		to.Servers = []string{nats.DefaultURL}
	}
	if file := c.String("nats-credentials"); file != "" {
		if _, err := safefile.Stat(file); err != nil {
			return fmt.Errorf("reading the NATS credentials: %w", err)
		}
		to.CredentialsFile = file
	}
	if user := c.String("nats-user"); user != "" {
		file := c.String("nats-password-file")
		if file == "" {
			return cmdutil.Usagef("--nats-user %s requires --nats-password-file", user)
		}
		password, err := safefile.ReadNamedText(file, safefile.MaxPEM)
		if err != nil {
			return fmt.Errorf("reading the NATS password: %w", err)
		}
		to.User, to.Password = user, strings.TrimSpace(string(password))
	}
	if file := c.String("nats-token-file"); file != "" {
		if c.String("nats-user") != "" {
			return cmdutil.Usagef("--nats-token-file conflicts with --nats-user; expected only one of them")
		}
		token, err := safefile.ReadNamedText(file, safefile.MaxPEM)
		if err != nil {
			return fmt.Errorf("reading the NATS token: %w", err)
		}
		if to.Token = strings.TrimSpace(string(token)); to.Token == "" {
			return fmt.Errorf("reading the NATS token: %s is empty", file)
		}
	}
	if err := natsTLSOf(c, &to.TLS); err != nil {
		return err
	}
	return jetStreamOf(c, to)
}

// natsTLSOf applies the TLS flags.
func natsTLSOf(c *cli.Context, to *config.NATSTLS) error {
	to.CAFile = cmp.Or(c.String("nats-ca"), to.CAFile)
	to.CertFile = cmp.Or(c.String("nats-cert"), to.CertFile)
	to.KeyFile = cmp.Or(c.String("nats-key"), to.KeyFile)
	if (to.CertFile == "") != (to.KeyFile == "") {
		return cmdutil.Usagef("--nats-cert and --nats-key must be used together")
	}
	if c.IsSet("nats-tls-first") {
		to.HandshakeFirst = c.Bool("nats-tls-first")
	}
	return nil
}

// jetStreamOf applies --nats-domain and, if the command has it, --max-bytes.
func jetStreamOf(c *cli.Context, to *config.NATS) (err error) {
	to.Domain = cmp.Or(c.String("nats-domain"), to.Domain)
	if problem := config.NATSDomainProblem(to.Domain); problem != "" {
		return cmdutil.Usagef("--nats-domain %s", problem)
	}
	if text := c.String("max-bytes"); text != "" {
		if to.MaxBytes, err = config.ParseSize(text); err != nil {
			return cmdutil.Usagef("--max-bytes %q, %v", text, err)
		}
	}
	if problem := config.NATSMaxBytesProblem(to.MaxBytes); problem != "" {
		return cmdutil.Usagef("--max-bytes %s", problem)
	}
	return nil
}
