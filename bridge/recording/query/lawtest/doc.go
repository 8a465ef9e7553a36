// Package lawtest tests the meaning of conditions, as docs/reference/evaluation.md states it. Its laws
// compare the answers for two related recordings, or for two forms of a generated condition.
package lawtest
