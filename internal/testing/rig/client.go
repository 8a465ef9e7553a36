package rig

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// Client returns a Go client that is attached to one of the brokers until the test ends.
func (r *Rig) Client(brokers ...*Broker) *callboard.Client {
	r.Helper()
	var c callboard.Config
	for _, b := range brokers {
		c.Brokers = append(c.Brokers, b.URL)
	}
	client, err := r.Connect(r.Context(), c)
	r.Must(err)
	r.Cleanup(client.Close)
	return client
}

// Drive commands a robot forward at a speed in m/s, for a duration, even if the client closes.
func Drive(c *callboard.Client, robot string, speed float64, duration time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), realPatience)
	defer cancel()
	_, err := c.Command(ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{speed, 0, 0, duration.Seconds()}, Detach: true})
	return err
}

func (r *Rig) get(url string) ([]byte, error) {
	response, err := r.HTTP().Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}
	return io.ReadAll(response.Body)
}

// GetJSON decodes the response to a GET request.
func (r *Rig) GetJSON(url string, into any) error {
	body, err := r.get(url)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// Metric returns a metric of the broker at url. The name includes any labels.
func (r *Rig) Metric(url, name string) (float64, error) {
	body, err := r.get(url + "/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.SplitSeq(string(body), "\n") {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strconv.ParseFloat(value, 64)
		}
	}
	return 0, fmt.Errorf("the broker at %s has no metric %s", url, name)
}

// RobotsUp returns how many robots the broker at url lists as up, or 0 if it does not answer.
func (r *Rig) RobotsUp(url string) (count int) {
	var robots []struct{ State string }
	if r.GetJSON(url+"/api/robots", &robots) != nil {
		return 0
	}
	for _, robot := range robots {
		if robot.State == protocol.RobotUp {
			count++
		}
	}
	return count
}
