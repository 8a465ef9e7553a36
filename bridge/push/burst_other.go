//go:build !unix

package push

// batchWriter takes nothing: all is left to the connections' writers.
type batchWriter struct{}

func (*batchWriter) write([]slot, bool) {}

func (*batchWriter) close() {}
