// Package recordings groups the packages that record, divide, view and plot recorded runs. They may import
// scenarios and support.
package recordings
