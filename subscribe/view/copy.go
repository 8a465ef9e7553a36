package view

import (
	"reflect"
	"slices"
)

// copyView returns a copy of src that later readings do not change. It reuses dst,
// which is nil or an earlier copy of the same kind.
func copyView(k Kind, dst, src View) View {
	if dst == nil {
		dst = kindTable[k].make()
	}
	switch to := dst.(type) {
	case *Position:
		*to = *src.(*Position)
	case *Laser:
		from := *src.(*Laser)
		from.Ranges = append(to.Ranges[:0], from.Ranges...)
		from.Intensities = append(to.Intensities[:0], from.Intensities...)
		from.angles = append(to.angles[:0], from.angles...)
		from.units = append(to.units[:0], from.units...)
		from.unseen = append(to.unseen[:0], from.unseen...)
		*to = from
	case *Topic:
		from := *src.(*Topic)
		from.data = append(to.data[:0], from.data...)
		*to = from
	case *Custom:
		from := src.(*Custom)
		to.Stamp, to.fields = from.Stamp, append(to.fields[:0], from.fields...)
	default:
		v := reflect.ValueOf(dst).Elem()
		v.Set(reflect.ValueOf(src).Elem())
		for i := range v.NumField() {
			if f := v.Field(i); f.Kind() == reflect.Slice && f.CanSet() {
				switch list := f.Addr().Interface().(type) {
				case *[]float64:
					*list = slices.Clone(*list)
				case *[]string:
					*list = slices.Clone(*list)
				}
			}
		}
	}
	switch to := dst.(type) {
	case *Sonar:
		to.unseen = slices.Clone(to.unseen)
	case *IR:
		to.unseen = slices.Clone(to.unseen)
	}
	return dst
}
