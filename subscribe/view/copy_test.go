package view

import (
	"reflect"
	"testing"
)

// Later readings overwrite a view's lists, so a copy must share none of them.
func TestCopySharesNoList(t *testing.T) {
	for k := range Kind(NumKinds) {
		src := kindTable[k].make()
		v := reflect.ValueOf(src).Elem()
		for i := range v.NumField() {
			f, name := v.Field(i), v.Type().Field(i).Name
			if f.Kind() != reflect.Slice || k == KindSonar && (name == "elements" || name == "bearings") { // geometry is immutable
				continue
			}
			reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem().Set(reflect.MakeSlice(f.Type(), 2, 2))
			if got := reflect.ValueOf(copyView(k, nil, src)).Elem().Field(i); got.Len() != 2 || got.Pointer() == f.Pointer() {
				t.Errorf("%s.%s is not copied", k, name)
			}
		}
	}
}
