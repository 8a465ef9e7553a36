package benchtest

// Metric returns the value of one of the broker's metrics.
//
// Deprecated: Use the function [Metric].
func (b *Broker) Metric(name string) (float64, error) { return Metric(b.URL(), name) }
