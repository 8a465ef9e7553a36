// Package scaffold groups the packages that write the files of callboard init. They may import scenarios,
// experiments and support.
package scaffold
