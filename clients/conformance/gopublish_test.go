//go:build linux

package conformance

import (
	"context"
	"strconv"

	callboard "callboard/clients/go"
)

// publishing holds the arguments of the actions publish and stream.
type publishing struct {
	callboard.Reading
	Confirm *bool
	Count   int
	Ranges  []string
}

func (p publishing) unconfirmed() bool { return p.Confirm != nil && !*p.Confirm }

func (d *goDriver) publish(ctx context.Context, c call) (err error) {
	p := args[publishing](c)
	if p.Ranges != nil {
		ranges := make([]float64, len(p.Ranges))
		for i, text := range p.Ranges {
			if ranges[i], err = strconv.ParseFloat(text, 64); err != nil {
				return err
			}
		}
		p.Fields = map[string]any{"ranges": ranges}
	}
	if p.unconfirmed() {
		return d.client.PublishUnconfirmed(ctx, p.Reading)
	}
	return d.client.Publish(ctx, p.Reading)
}

func (d *goDriver) stream(ctx context.Context, c call) error {
	p := args[publishing](c)
	var results []<-chan error
	for i := range p.Count {
		p.Time = new(float64(i + 1))
		if p.unconfirmed() {
			if err := d.client.PublishUnconfirmed(ctx, p.Reading); err != nil {
				return err
			}
			continue
		}
		result, err := d.client.StartPublish(ctx, p.Reading)
		if err != nil {
			return err
		}
		results = append(results, result)
	}
	for _, result := range results {
		if err := <-result; err != nil {
			return err
		}
	}
	return nil
}
