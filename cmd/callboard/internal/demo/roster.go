package demo

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// listTimeout is how long a broker may take to list the robots.
const listTimeout = 5 * time.Second

// roster reads the status of the robots from the HTTP API of a cluster's brokers.
type roster struct {
	urls      []string
	token     string
	transport *http.Transport
}

// listedRobot is the part of a robots.Robot that restricts it.
type listedRobot struct {
	Robot  string         `json:"robot"`
	State  string         `json:"state"`
	Hold   *protocol.Hold `json:"hold"`
	Driver *robots.Driver `json:"driver"`
	Rules  []struct {
		Limit    *config.Limit `json:"limit"`
		Limiting bool          `json:"limiting"`
		Exceeded bool          `json:"exceeded"`
	} `json:"rules"`
}

// limits returns the limits that apply to the robot.
func (r *listedRobot) limits() (all []robots.Hold) {
	for _, rule := range r.Rules {
		if rule.Limit != nil && (rule.Limiting || rule.Exceeded) {
			all = append(all, robots.Hold{Limit: *rule.Limit})
		}
	}
	return all
}

func newRoster() *roster { return &roster{token: rand.Text(), transport: &http.Transport{}} }

// admit gives the roster access to the broker that settings will configure.
func (r *roster) admit(settings *config.Config) error {
	if len(settings.Tokens) > 0 {
		own := config.Token{Name: "demo-wandering", Secret: r.token, Robots: []string{"*"}, May: []string{config.MaySubscribe}}
		settings.Tokens = append(settings.Tokens, own)
	}
	if settings.TLS.Cert == "" {
		return nil
	}
	pair, err := tls.LoadX509KeyPair(settings.TLS.Cert, settings.TLS.Key)
	if err != nil {
		return fmt.Errorf("reading the certificate %s: %w", settings.TLS.Cert, err)
	}
	r.transport.TLSClientConfig = &tls.Config{
		InsecureSkipVerify: true, // the certificate need not name the listener's address, so it is compared instead
		VerifyConnection: func(s tls.ConnectionState) error {
			if !bytes.Equal(s.PeerCertificates[0].Raw, pair.Certificate[0]) {
				return fmt.Errorf("the broker's certificate differs from %s", settings.TLS.Cert)
			}
			return nil
		},
	}
	return nil
}

// list returns the robots that are up, by name. A broker lists only its own network partition,
// so it asks one after another until it has the wanted robots.
func (r *roster) list(ctx context.Context, wanted []string) (map[string]listedRobot, error) {
	up := map[string]listedRobot{}
	isMissing := func(name string) bool { return up[name].Robot == "" }
	var errs []error
	for _, url := range r.urls {
		all, err := r.get(ctx, url+"/api/robots")
		errs = append(errs, err)
		for _, robot := range all {
			if robot.State == protocol.RobotUp {
				up[robot.Robot] = robot
			}
		}
		if !slices.ContainsFunc(wanted, isMissing) {
			return up, nil
		}
	}
	return up, errors.Join(errs...)
}

func (r *roster) get(ctx context.Context, url string) ([]listedRobot, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+r.token)
	client := http.Client{Transport: r.transport, Timeout: listTimeout}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", url, response.Status)
	}
	var all []listedRobot
	if err := json.NewDecoder(response.Body).Decode(&all); err != nil {
		return nil, fmt.Errorf("GET %s: %w", url, err)
	}
	return all, nil
}
