// Package scaffold groups the packages that write the files of callboard init.
package scaffold
