package view

// WithdrawnDriver is the driver of a published device that its robot no longer has.
const WithdrawnDriver = "withdrawn"

func (v *device) isWithdrawn() bool {
	return v.dev.Annotation.Published && v.dev.Driver == WithdrawnDriver
}
