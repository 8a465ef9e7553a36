package bridge

import (
	"crypto/tls"
	"fmt"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/gateway"
	"callboard/bridge/link"
	"callboard/bridge/overlay/api"
	"callboard/bridge/push"
	"callboard/internal/certdates"
	"callboard/internal/safefile"
	"callboard/subscribe/condition"
)

// settings is an immutable configuration with everything that is derived from it.
// Building it first lets a reload fail before it changes anything.
type settings struct {
	*config.Config
	compiler    *condition.Compiler
	access      *push.Access
	queues      *api.Reconfigure
	ports       map[string]int // each robot's offset from the gateway's first port
	certificate tls.Certificate
	chain       certdates.Set // of tls.cert
	authorities certdates.Set // of tls.client_ca
	linkTLS     *link.TLS     // nil without tls.client_ca
	transport   link.Transport
	limits      string // see config.Config.LimitsDigest

	ros     map[string]*rosSource // by address
	refused []string              // why robots of those are not read
}

// newSettings prepares a configuration. Robots in ports keep their gateway port.
func newSettings(c *config.Config, ports map[string]int) (s *settings, err error) {
	s = &settings{Config: c, ports: gateway.AssignPorts(c.GatewaySlots(), ports), transport: link.TCP{}, limits: c.LimitsDigest()}
	if s.compiler, err = condition.New(condition.Config{Zones: c.Zones, Length: c.Limits.ConditionLength}); err != nil {
		return nil, err
	}
	if s.access, err = push.NewAccess(tokens(c.Tokens), c.Broker.Origins, c.AllowsRemote(config.Clients)); err != nil {
		return nil, err
	}
	if s.queues, err = api.NewReconfigure(queues(c.Queues), len(c.Neighbours) > 0 || c.Adhoc != nil); err != nil {
		return nil, err
	}
	if c.TLS.Cert != "" {
		if err := s.loadCertificate(); err != nil {
			return nil, fmt.Errorf("cannot use the certificate %s with the key %s: %w", c.TLS.Cert, c.TLS.Key, err)
		}
	}
	if c.TLS.ClientCA != "" {
		if s.linkTLS, err = link.LoadTLS(c.TLS.Cert, c.TLS.Key, c.TLS.ClientCA); err != nil {
			return nil, err
		}
		text, err := safefile.ReadText(c.TLS.ClientCA, safefile.MaxPEM)
		if err != nil {
			return nil, err
		}
		s.transport, s.authorities = s.linkTLS, certdates.Authorities(text)
	}
	if c.Adhoc != nil {
		s.transport, err = link.NewKeyed(c.Adhoc.Key, s.linkTLS)
	}
	return s, err
}

func (s *settings) loadCertificate() (err error) {
	if s.certificate, err = safefile.KeyPair(s.TLS.Cert, s.TLS.Key); err != nil {
		return err
	}
	s.chain = certdates.Chain(s.certificate.Certificate)
	return nil
}

// hasOtherAuthorities reports whether the certificates of tls.client_ca have changed since old.
func (s *settings) hasOtherAuthorities(old *settings) bool {
	return s.linkTLS != nil && !s.linkTLS.Authorities.Equal(old.linkTLS.Authorities)
}

// lists reports whether a Player server, or one of its robots, is configured.
func (s *settings) lists(p config.Player) bool {
	return slices.ContainsFunc(s.Players, func(own config.Player) bool { return own.Address == p.Address }) ||
		slices.ContainsFunc(p.Names(), func(name string) bool { _, ok := s.ports[name]; return ok })
}

// resolve returns a Player server with the [robot.NAME] tables applied.
func (s *settings) resolve(p config.Player) config.Player {
	p.Settings = s.Settings(p)
	return p
}
