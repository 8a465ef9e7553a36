package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
)

// row has a cost in each round that measured it for both builds.
type row struct {
	Name   string    `json:"name"`
	Ref    []float64 `json:"ref"`
	Tree   []float64 `json:"tree"`
	Ratios []float64 `json:"ratios"` // tree / ref
}

type table []*row

// add takes one round of a row. NaN is a figure that a build does not report.
func (t *table) add(name string, ref, tree float64) {
	i := slices.IndexFunc(*t, func(r *row) bool { return r.Name == name })
	if i < 0 {
		i, *t = len(*t), append(*t, &row{Name: name})
	}
	if r, ratio := (*t)[i], tree/ref; !math.IsNaN(ratio) && !math.IsInf(ratio, 0) {
		r.Ref, r.Tree, r.Ratios = append(r.Ref, ref), append(r.Tree, tree), append(r.Ratios, ratio)
	}
}

func (t table) print(w io.Writer, asJSON bool) error {
	if asJSON || len(t) == 0 {
		for _, r := range t {
			if err := json.NewEncoder(w).Encode(r); err != nil {
				return err
			}
		}
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "MEDIAN (lower is better)\tREF\tTREE\tTREE/REF\tSPREAD")
	for _, r := range t {
		if len(r.Ratios) == 0 {
			fmt.Fprintf(out, "%s\t-\t-\t-\tnot measured\n", r.Name)
			continue
		}
		fmt.Fprintf(out, "%s\t%.2f\t%.2f\t%.2f\t%.2f to %.2f\n", r.Name, median(r.Ref), median(r.Tree), median(r.Ratios), slices.Min(r.Ratios), slices.Max(r.Ratios))
	}
	return out.Flush()
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
