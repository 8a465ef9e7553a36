package annotate

import (
	"testing"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/client"
)

type lastAnnotation struct {
	client.Relay
	got player.Annotation
}

func (l *lastAnnotation) Listed(d []client.Device)                     { l.got = d[0].Annotation }
func (l *lastAnnotation) Annotated(_ player.Addr, a player.Annotation) { l.got = a }

type ignoreUp struct{ client.Handler }

func (ignoreUp) Up([]client.Device) {}

func TestGatewayGetsConfiguredAnnotations(t *testing.T) {
	gateway := &lastAnnotation{}
	a, err := New(Config{
		Client:     client.Config{Address: "unused", Handler: ignoreUp{}, Relay: gateway, Group: func(player.Addr) string { return "r" }},
		Robots:     map[string]config.Robot{"r": {Base: "position2d:0"}},
		Simulation: func() (*client.Client, uint16) { return nil, 0 },
	})
	if err != nil {
		t.Fatal(err)
	}
	d, r := client.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}, &relay{AnnotationRelay: gateway, annotator: a}
	for i, step := range []func(){
		func() { a.Up([]client.Device{d}) },
		func() { r.Listed([]client.Device{d}) },
		func() { r.Annotated(d.Addr, d.Annotation) },
	} {
		if step(); !gateway.got.Base {
			t.Errorf("step %d: the gateway has %+v, want the configured base", i, gateway.got)
		}
	}
}
