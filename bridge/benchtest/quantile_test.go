package benchtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestQuantile: a quantile lies in its bucket as far as its rank does among that bucket's counts.
func TestQuantile(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `a_bucket{le="1"} 2
a_bucket{le="3"} 2
a_bucket{le="5"} 8
a_bucket{le="+Inf"} 8
a_sum 25
b_bucket{le="1"} 0
`)
	}))
	defer server.Close()
	for q, want := range map[float64]float64{0.125: 0.5, 0.625: 4, 1: 5} {
		if got, err := Quantile(server.URL, "a", q); got != want || err != nil {
			t.Errorf("quantile %v is %v, %v; expected %v", q, got, err, want)
		}
	}
	if got, err := Quantile(server.URL, "b", 0.5); err == nil {
		t.Errorf("the median of nothing is %v", got)
	}
}
