// Package matrixtest checks that no interruption sets a robot free, or leaves a healthy one
// stuck. It has only tests; see DESIGN.md.
package matrixtest
