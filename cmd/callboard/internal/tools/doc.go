// Package tools groups the programs and checks that the Makefile runs. They may import anything. Of the
// product, only callboard bench imports one: stageload.
package tools
