package joined

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"callboard/internal/deadline"
	"callboard/player"
)

// retryPause is the time between two attempts to reach a missing port.
const retryPause = 2 * time.Second

// Dialer connects to host:port.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// greeter connects to the ports that a robot borrows from.
type greeter struct {
	dial     Dialer
	patience time.Duration // for one attempt
}

// greet returns a connection whose server has answered a request. A tunnel accepts one even without a server.
func (g greeter) greet(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, g.patience)
	defer cancel()
	socket, err := g.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	keep := context.AfterFunc(ctx, func() { socket.Close() })
	if _, err = readBanner(socket); err == nil {
		err = askForDevices(socket)
	}
	if isKept := keep(); err != nil || !isKept {
		socket.Close()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return socket, nil
}

// greetAll tries all addresses at once.
func (g greeter) greetAll(ctx context.Context, addresses []string) (sockets map[string]net.Conn, failures map[string]error) {
	sockets = map[string]net.Conn{}
	failures = map[string]error{}
	var mu sync.Mutex
	var greeting sync.WaitGroup
	for _, address := range addresses {
		greeting.Go(func() {
			socket, err := g.greet(ctx, address)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[address] = err
			} else {
				sockets[address] = socket
			}
		})
	}
	greeting.Wait()
	return sockets, failures
}

// await returns when a port answers, or ctx ends.
func (g greeter) await(ctx context.Context, address string) {
	for deadline.Pause(ctx, retryPause) {
		if socket, err := g.greet(ctx, address); err == nil {
			socket.Close()
			return
		}
	}
}

// askForDevices waits for a port's device list, and discards it.
func askForDevices(socket net.Conn) error {
	request := player.Header{Addr: player.Addr{Interf: player.InterfacePlayer}, Type: player.Request, Subtype: player.PlayerDevlist}
	if _, err := socket.Write(encode(player.Message{Header: request})); err != nil {
		return err
	}
	for {
		switch m, err := player.ReadMessage(socket, player.MaxBody); {
		case err != nil:
			return err
		case m.Interf != player.InterfacePlayer || m.Subtype != player.PlayerDevlist:
		case m.Type == player.Ack:
			return nil
		default:
			return errors.New("it refuses to list its devices")
		}
	}
}

// awaitBanner is readBanner with a time limit. After an error, the socket may be unusable.
func awaitBanner(ctx context.Context, socket net.Conn, limit time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	keep := context.AfterFunc(ctx, func() { socket.Close() })
	banner, err := readBanner(socket)
	if !keep() {
		return banner, os.ErrDeadlineExceeded
	}
	return banner, err
}

func readBanner(from io.Reader) ([]byte, error) {
	banner := make([]byte, player.BannerSize)
	n, err := io.ReadFull(from, banner)
	return banner[:n], err
}
