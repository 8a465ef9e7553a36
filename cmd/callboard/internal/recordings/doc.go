// Package recordings groups the packages that record, divide, view and plot recorded runs.
package recordings
