// Package experiments groups the packages of the extension callboard run.
package experiments
