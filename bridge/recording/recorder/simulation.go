package recorder

import (
	"slices"

	"callboard/player/client"
)

// findSimulations links each source to the server that has its simulation device.
// A server that is not recorded gets a source without robots.
func (r *Recorder) findSimulations() error {
	for _, o := range r.sources {
		at := o.server.Simulation
		if at == nil {
			continue
		}
		i := slices.IndexFunc(r.sources, func(other *source) bool { return other.server.Address == at.Address })
		if i < 0 {
			added, err := newSource(r, Server{Address: at.Address, Dial: o.server.Dial})
			if err != nil {
				return err
			}
			added.simulationOnly = true
			i, r.sources = len(r.sources), append(r.sources, added)
		}
		o.simulation = r.sources[i].annotator.Client()
	}
	return nil
}

func (o *source) simulationDevice() (*client.Client, uint16) {
	if o.simulation == nil {
		return nil, 0
	}
	return o.simulation, o.server.Simulation.Index
}
