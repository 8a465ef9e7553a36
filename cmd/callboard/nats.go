//go:build !quick

package main

import (
	"cmp"
	"fmt"
	"strings"

	"callboard/bridge/config"
	"callboard/player/regular"

	"github.com/nats-io/nats.go"
	"github.com/urfave/cli/v2"
)

// natsFlags say how NATS is reached.
func natsFlags() []cli.Flag {
	return []cli.Flag{
		repeated("nats", "`URL` of a NATS server (repeat for other cluster members; default "+nats.DefaultURL+")"),
		&cli.StringFlag{Name: "nats-credentials", Usage: "`FILE` with NATS credentials (.creds)"},
		&cli.StringFlag{Name: "nats-user", Usage: "NATS user `NAME`"},
		&cli.StringFlag{Name: "nats-password-file", Usage: "`FILE` containing the NATS password"},
		&cli.StringFlag{Name: "nats-ca", Usage: "`FILE` with the certificates to trust for tls:// (PEM; default the system's)"},
	}
}

// natsOf lets those flags change how it is.
func natsOf(c *cli.Context, to *config.NATS) error {
	if servers := textsOf(c, "nats"); len(servers) > 0 {
		to.Servers = servers
	} else if to.Servers == nil {
		to.Servers = []string{nats.DefaultURL}
	}
	if file := c.String("nats-credentials"); file != "" {
		if _, err := regular.Stat(file); err != nil {
			return fmt.Errorf("reading the NATS credentials: %w", err)
		}
		to.CredentialsFile = file
	}
	if user := c.String("nats-user"); user != "" {
		file := c.String("nats-password-file")
		if file == "" {
			return usagef("--nats-user %s requires --nats-password-file", user)
		}
		password, err := regular.ReadNamedText(file, regular.MaxPEM)
		if err != nil {
			return fmt.Errorf("reading the NATS password: %w", err)
		}
		to.User, to.Password = user, strings.TrimSpace(string(password))
	}
	to.TLS.CAFile = cmp.Or(c.String("nats-ca"), to.TLS.CAFile)
	return nil
}
