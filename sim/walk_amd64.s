#include "go_asm.h"
#include "textflag.h"
#include "bundle_amd64.h"

// STEP adds steps to a half of one coordinate.
#define STEP(steps, at, xTruncated) \
	VCVTDQ2PD   steps(B), Y0; \
	VADDPD      at(B), Y0, Y0; \
	VMOVUPD     Y0, at(B); \
	VCVTTPD2DQY Y0, xTruncated

// func moveBundles(f *field, from, to []int32) int
TEXT ·moveBundles(SB), NOSPLIT, $0-64
	EACH
	STEP(bundle_m, bundle_u, X10)
	STEP(bundle_m+16, bundle_u+32, X11)
	STEP(bundle_n, bundle_v, X12)
	STEP(bundle_n+16, bundle_v+32, X13)
	VCVTDQ2PS bundle_m(B), Y0
	VCVTDQ2PS bundle_n(B), Y1
	VMULPS    bundle_dv(B), Y0, Y0
	VMULPS    bundle_du(B), Y1, Y1
	VADDPS    bundle_balance(B), Y0, Y0
	VSUBPS    Y1, Y0, Y0
	VMOVUPS   Y0, bundle_balance(B)
	VMOVDQU   bundle_left(B), Y14
	VPSUBD    bundle_m(B), Y14, Y14
	VPSUBD    bundle_n(B), Y14, Y14
	ARRIVE
	END(Y14)
	MOVQ R9, ret+56(FP)
	RET

// SPAN takes two bytes of the box in Y3, and gives the steps from a cell to the first and
// the last line with a mark.
#define SPAN(low, high, mirror, cell, first, last) \
	VPSRLD  $low, Y3, Y14; \
	VPSRLD  $high, Y3, Y15; \
	VPXOR   mirror(B), Y14, Y14; \
	VPXOR   mirror(B), Y15, Y15; \
	VPAND   Y12, Y14, Y14; \
	VPAND   Y12, Y15, Y15; \
	VPMINSD Y14, Y15, first; \
	VPMAXSD Y14, Y15, last; \
	VPSUBD  cell, first, first; \
	VPSUBD  cell, last, last

// func enterRegions(f *field, from, to []int32) int
TEXT ·enterRegions(SB), NOSPLIT, $0-64
	VMOVDQU LAST, Y12
	EACH
	VPAND    bundle_cellU(B), Y12, Y0
	VPAND    bundle_cellV(B), Y12, Y1
	VMOVDQU  bundle_slot(B), Y2
	VPCMPGTD ZERO, Y2, Y11               // not the window's edge
	VPAND    bundle_going(B), Y11, Y11
	VMOVDQU  Y11, bundle_going(B)
	VPAND    Y11, Y2, Y2
	VPSUBD   bundle_steep(B), Y2, Y4
	VMOVDQU  Y4, bundle_index(B)
	GATHER(seen_boxes, R11, bundle_index, Y3, Y15)
	VPXOR    Y12, Y0, Y4
	VPXOR    Y12, Y1, Y5
	OUT(Y4, Y5, Y11)

	// Only the rows in which the ray is inside the box need a search.
	SPAN(0, 8, bundle_mirrorU, Y0, Y4, Y5)
	SPAN(16, 24, bundle_mirrorV, Y1, Y6, Y7)
	VPSUBD   ONE, Y4, Y4
	ALONGV(Y4, Y4)
	ALONGV(Y5, Y5)
	VPMAXSD  ZERO, Y6, Y6
	VPMAXSD  Y6, Y4, Y4
	VPMINSD  Y7, Y5, Y5
	VMOVDQU  Y4, bundle_firstRow(B)
	VPSUBD   Y4, Y5, Y5
	VPADDD   ONE, Y5, Y5
	VPCMPGTD ·splat+splats_blank(SB), Y2, Y2
	VPAND    Y2, Y5, Y5
	VMOVDQU  Y5, bundle_rows(B)
	VPCMPGTD ZERO, Y5, Y5
	END(Y5)
	MOVQ R9, ret+56(FP)
	RET

// Registers of searchRows.
#define CELLU Y0
#define ROW Y1
#define ENDROW Y2
#define LINES Y3
#define FLIPU Y4
#define FLIPV Y5
#define NEXT Y6 // the dividend for the row's last column
#define ENTRY Y7 // the bit of the row's first column
#define MISSING Y8 // lanes without a hit so far
#define FOUND Y9 // the marks that were hit
#define N Y10
#define WITHIN Y11 // lanes that have this row to search

// BIT gives the bit of the column that is so many steps on.
#define BIT(steps, to) \
	VPADDD  CELLU, steps, steps; \
	VPMINSD LAST, steps, steps; \
	VPXOR   FLIPU, steps, steps; \
	VMOVDQU ONE, to; \
	VPSLLVD steps, to, to

// func searchRows(f *field, from, to []int32) int
TEXT ·searchRows(SB), NOSPLIT, $0-64
	EACH
	VMOVDQU  LAST, Y12
	VPAND    bundle_cellU(B), Y12, CELLU
	VPAND    bundle_cellV(B), Y12, ROW
	VPAND    bundle_mirrorU(B), Y12, FLIPU
	VPAND    bundle_mirrorV(B), Y12, FLIPV
	VMOVDQU  bundle_firstRow(B), N
	VPADDD   N, ROW, ROW
	VPADDD   bundle_rows(B), ROW, ENDROW
	VMOVDQU  bundle_steep(B), LINES
	VPAND    SIDE, LINES, LINES
	VPADDD   bundle_slot(B), LINES, LINES
	DIVIDEND(N, NEXT)
	VSUBPS   bundle_du(B), NEXT, Y12
	QUOTIENT(Y12, Y12)
	VPXOR    FOUND, FOUND, FOUND
	VPMAXSD  FOUND, Y12, Y12
	BIT(Y12, ENTRY)
	VPCMPEQD MISSING, MISSING, MISSING
	VPCMPGTD ROW, ENDROW, WITHIN

row:
	VPXOR      FLIPV, ROW, Y12
	VPADDD     LINES, Y12, Y12
	VPAND      WITHIN, Y12, Y12          // slotEmpty has no marks
	VMOVDQU    Y12, bundle_index(B)
	GATHER(0, R11, bundle_index, Y15, Y14)
	QUOTIENT(NEXT, Y12)
	VADDPS     bundle_du(B), NEXT, NEXT
	BIT(Y12, Y13)
	VPMINUD    Y13, ENTRY, Y12
	VPMAXUD    Y13, ENTRY, Y14
	VMOVDQA    Y13, ENTRY
	VPADDD     Y14, Y14, Y14
	VPSUBD     Y12, Y14, Y14             // the cells that the ray visits in this row
	VPAND      Y14, Y15, Y15
	VPAND      MISSING, Y15, Y15
	VPOR       Y15, FOUND, FOUND
	VPCMPEQD   ZERO, FOUND, MISSING
	VPSUBD     MISSING, N, N
	VPADDD     ONE, ROW, ROW
	VPCMPGTD   ROW, ENDROW, WITHIN
	VTESTPS    WITHIN, MISSING
	JNZ        row

	// The first mark is the lowest bit, or the highest in a mirrored lane. Its number is the
	// exponent of a float32; clearing the bit below the highest prevents rounding up.
	VMOVDQU   bundle_mirrorU(B), Y14
	VPSUBD    ONE, FOUND, Y12
	VPSRLD    $1, FOUND, Y13
	VBLENDVPS Y14, Y13, Y12, Y12
	VPANDN    FOUND, Y12, Y12
	VCVTDQ2PS Y12, Y12
	VPSRLD    $23, Y12, Y12
	VPSUBD    ·splat+splats_bias(SB), Y12, Y12
	VPMINSD   LAST, Y12, Y12             // bit 31 is the sign
	VPXOR     FLIPU, Y12, Y13
	VPSUBD    CELLU, Y13, Y13
	VBLENDVPS MISSING, bundle_m(B), Y13, Y13
	VBLENDVPS MISSING, bundle_n(B), N, Y14
	VMOVDQU   Y13, bundle_m(B)
	VMOVDQU   Y14, bundle_n(B)

	VPADDD    bundle_cellV(B), N, N
	VPAND     LAST, N, N
	VPXOR     FLIPV, N, N
	VMOVDQU   bundle_place(B), Y13
	VPSLLD    $5, Y13, Y13
	VPOR      N, Y13, Y13
	VPSLLD    $5, Y13, Y13
	VPOR      Y12, Y13, Y13
	VBLENDVPS MISSING, bundle_at(B), Y13, Y13
	VMOVDQU   Y13, bundle_at(B)
	VPAND     bundle_going(B), MISSING, MISSING
	VMOVDQU   MISSING, bundle_going(B)
	END(MISSING)
	MOVQ R9, ret+56(FP)
	RET
