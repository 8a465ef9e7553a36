// Package experiments groups the packages of the extension callboard run. They may import scenarios and
// support.
package experiments
