#include "go_asm.h"
#include "textflag.h"
#include "bundle_amd64.h"

// STARTS points AX to the starts of the current bundle.
#define STARTS \
	MOVQ  field_stride(F), AX; \
	IMULQ NUMBER, AX; \
	ADDQ  field_starts(F), AX

// EXTENT reads eight sines or cosines, and gives the cells along that axis and its mirror.
#define EXTENT(from, xCells, cells, mirror) \
	VMOVUPD      (from), Y13; \
	VMOVUPD      32(from), Y14; \
	VSHUFPS      $0xDD, Y14, Y13, mirror; \
	VPERMQ       $0xD8, mirror, mirror; \
	VPSRAD       $31, mirror, mirror; \
	VMULPD       starts_reach(AX), Y13, Y13; \
	VMULPD       starts_reach+32(AX), Y14, Y14; \
	VCVTTPD2DQY  Y13, xCells; \
	VCVTTPD2DQY  Y14, X14; \
	VINSERTI128  $1, X14, cells, cells; \
	VPABSD       cells, cells

// LINE sets the start and the slopes of a half.
#define LINE(d, i) \
	VMOVUPD      d(R12), Y0; \
	VMOVUPD      d(R13), Y1; \
	VPMOVSXDQ    bundle_steep+i(B), Y2; \
	VPMOVSXDQ    bundle_diagonal+i(B), Y3; \
	VMULPD       Y1, Y0, Y4; \
	VMOVUPD      ·splat+splats_one64(SB), Y5; \
	VDIVPD       Y4, Y5, Y4; \
	VANDPD       ABS64, Y4, Y4; /* perBoth */ \
	VBLENDVPD    Y2, Y1, Y0, Y5; \
	VBLENDVPD    Y2, Y0, Y1, Y6; \
	VBLENDVPD    Y3, Y6, Y5, Y7; \
	VMULPD       Y4, Y7, Y7; \
	VANDPD       ABS64, Y7, Y7; \
	VMOVUPD      Y7, bundle_per+d(B); \
	VMULPD       Y5, Y5, Y5; \
	VMULPD       Y4, Y5, Y5; \
	VMOVUPD      Y5, bundle_rise+d(B); \
	VMULPD       Y6, Y6, Y6; \
	VMULPD       Y4, Y6, Y6; \
	VMOVUPD      Y6, bundle_run+d(B); \
	VMOVUPD      starts_x+d(AX), Y4; \
	VMOVUPD      starts_y+d(AX), Y5; \
	VANDPD       SIGN64, Y1, Y1; \
	VANDPD       SIGN64, Y0, Y0; \
	VXORPD       Y1, Y4, Y4; \
	VXORPD       Y0, Y5, Y5; \
	VBLENDVPD    Y2, Y5, Y4, Y0; \
	VBLENDVPD    Y2, Y4, Y5, Y1; \
	VMOVUPD      Y0, bundle_u+d(B); \
	VMOVUPD      Y1, bundle_v+d(B); \
	VBLENDVPD    Y3, Y1, Y0, Y0; \
	VMOVUPD      Y0, bundle_from+d(B)

// func setBundles(f *field, from, to []int32) int
TEXT ·setBundles(SB), NOSPLIT, $0-64
	EACH
	IMUL3Q $64, NUMBER, R12
	MOVQ   R12, R13
	ADDQ   field_sin(F), R12
	ADDQ   field_cos(F), R13
	STARTS
	EXTENT(R13, X0, Y0, Y2)              // ax, mirrorX
	EXTENT(R12, X1, Y1, Y3)              // ay, mirrorY
	VPCMPGTD  Y0, Y1, Y4
	VMOVDQU   Y4, bundle_steep(B)
	VPCMPEQD  Y0, Y1, Y5
	VMOVDQU   Y5, bundle_diagonal(B)
	VBLENDVPS Y4, Y3, Y2, Y5
	VBLENDVPS Y4, Y2, Y3, Y6
	VMOVDQU   Y5, bundle_mirrorU(B)
	VMOVDQU   Y6, bundle_mirrorV(B)
	VPADDD    Y0, Y1, Y5
	VMOVDQU   Y5, bundle_left(B)
	VPCMPGTD  ZERO, Y5, Y12
	VMOVDQU   Y12, bundle_going(B)
	VPCMPEQD  Y5, Y5, Y5
	VMOVDQU   Y5, bundle_at(B)

	VPSUBD    Y0, Y1, Y5
	VPXOR     Y4, Y5, Y5
	VCVTDQ2PS Y5, Y5
	VMOVUPS   Y5, bundle_balance(B)
	VPMAXSD   Y0, Y1, Y5
	VPADDD    Y5, Y5, Y5
	VCVTDQ2PS Y5, Y5
	VMOVUPS   Y5, bundle_du(B)
	VPMINSD   Y0, Y1, Y5
	VPADDD    Y5, Y5, Y5
	VPSUBD    ONE, Y5, Y6
	VPMAXSD   ONE, Y5, Y7
	VCVTDQ2PS Y5, Y5
	VCVTDQ2PS Y6, Y6
	VCVTDQ2PS Y7, Y7
	VMOVUPS   Y5, bundle_dv(B)
	VMOVUPS   Y6, bundle_dvLess(B)
	VMOVUPS   Y7, bundle_divisor(B)

	VPOR         ONE, Y2, Y5             // stride along x
	VPBROADCASTD field_width(F), Y6
	VPXOR        Y3, Y6, Y6
	VPSUBD       Y3, Y6, Y6              // stride along y
	VBLENDVPS    Y4, Y6, Y5, Y7
	VBLENDVPS    Y4, Y5, Y6, Y8
	VMOVDQU      Y7, bundle_strideU(B)
	VMOVDQU      Y8, bundle_strideV(B)
	VPBROADCASTD field_origin(F), Y7
	VPAND        Y3, Y6, Y6
	VPADDD       Y2, Y7, Y7
	VPADDD       Y6, Y7, Y7
	VMOVDQU      Y7, bundle_origin(B)

	// caster.leave
	VMOVDQU      starts_free+0(AX), Y5
	VMOVDQU      starts_free+32(AX), Y6
	VMOVDQU      starts_free+64(AX), Y7
	VMOVDQU      starts_free+96(AX), Y8
	VBLENDVPS    Y2, Y6, Y5, Y5
	VBLENDVPS    Y3, Y8, Y7, Y7
	VBLENDVPS    Y4, Y7, Y5, Y0
	VBLENDVPS    Y4, Y5, Y7, Y1
	VPCMPGTD     ZERO, Y0, Y2
	VPAND        Y12, Y2, Y2
	VPSUBD       ONE, Y0, Y0
	VPSUBD       ONE, Y1, Y1
	OUT(Y0, Y1, Y2)

	LINE(0, 0)
	LINE(32, 16)
	END(Y12)
	MOVQ R9, ret+56(FP)
	RET

// BORDER sets the next crossing of a half along one axis. The names are those of a
// crossing along u.
#define BORDER(xBorder, mirror, u, v, rise, acrossU, acrossV, across) \
	VCVTDQ2PD xBorder, Y0; \
	VCVTDQ2PD mirror(B), Y1; \
	VSUBPD    u(B), Y0, Y0; \
	VSUBPD    Y1, Y0, Y0; /* toU */ \
	VMULPD    rise(B), Y0, Y1; \
	VADDPD    u(B), Y0, Y2; \
	VADDPD    v(B), Y1, Y3; \
	VADDPD    Y1, Y0, Y0; \
	VMOVUPD   Y2, acrossU(B); \
	VMOVUPD   Y3, acrossV(B); \
	VMOVUPD   Y0, across(B)

#define BORDERS(d, i) \
	VPOR   bundle_cellU+i(B), X8, X4; \
	VPOR   bundle_cellV+i(B), X8, X5; \
	VPADDD ONE, X4, X4; \
	VPADDD ONE, X5, X5; \
	BORDER(X4, bundle_mirrorU+i, bundle_u+d, bundle_v+d, bundle_rise+d, bundle_acrossU+d, bundle_acrossV+d, bundle_across+d); \
	BORDER(X5, bundle_mirrorV+i, bundle_v+d, bundle_u+d, bundle_run+d, bundle_upV+d, bundle_upU+d, bundle_up+d)

// func beginLeaps(f *field, from, to []int32) int
TEXT ·beginLeaps(SB), NOSPLIT, $0-64
	VMOVDQU LAST, X8
	EACH
	BORDERS(0, 0)
	BORDERS(32, 16)
	VMOVDQU bundle_leaping(B), Y15
	END(Y15)
	MOVQ R9, ret+56(FP)
	RET

// PICK moves the leaping lanes (Y0) of one coordinate to the crossing along u (Y1) or
// along v, and advances both crossings.
#define PICK(at, across, byAcross, up, byUp, xTruncated) \
	VMOVUPD     up(B), Y2; \
	VMOVUPD     across(B), Y3; \
	VBLENDVPD   Y1, Y3, Y2, Y4; \
	VADDPD      byUp, Y2, Y2; \
	VADDPD      byAcross, Y3, Y3; \
	VMOVUPD     Y2, up(B); \
	VMOVUPD     Y3, across(B); \
	VMOVUPD     at(B), Y2; \
	VBLENDVPD   Y0, Y4, Y2, Y4; \
	VMOVUPD     Y4, at(B); \
	VCVTTPD2DQY Y4, xTruncated

// CROSS is one round of sweep.leap for a half. Distances are not negative, so they compare
// as integers, and adding the steep mask (-1) breaks a tie as Stage does.
#define CROSS(d, i, xU, xV, xLeft) \
	VPMOVSXDQ   bundle_leaping+i(B), Y0; \
	VPMOVSXDQ   bundle_steep+i(B), Y1; \
	VMOVUPD     bundle_across+d(B), Y2; \
	VMOVUPD     bundle_up+d(B), Y3; \
	VPADDQ      Y2, Y1, Y1; \
	VPCMPGTQ    Y1, Y3, Y1; \
	VMINPD      Y2, Y3, Y4; \
	VSUBPD      Y4, Y2, Y2; \
	VSUBPD      Y4, Y3, Y3; \
	VANDPD      Y0, Y4, Y4; \
	VCVTDQ2PD   bundle_left+i(B), Y5; \
	VSUBPD      Y4, Y5, Y5; \
	VCVTTPD2DQY Y5, xLeft; \
	VANDPD      Y9, Y1, Y5; /* side, or 0 where the other border is crossed */ \
	VANDNPD     Y9, Y1, Y6; \
	VMULPD      bundle_rise+d(B), Y5, Y7; /* besideV */ \
	VMULPD      bundle_run+d(B), Y6, Y8; /* besideU */ \
	VADDPD      Y5, Y7, Y4; \
	VORPD       Y4, Y2, Y2; \
	VADDPD      Y6, Y8, Y4; \
	VORPD       Y4, Y3, Y3; \
	VMOVUPD     Y2, bundle_across+d(B); \
	VMOVUPD     Y3, bundle_up+d(B); \
	PICK(bundle_u+d, bundle_acrossU+d, Y5, bundle_upU+d, Y8, xU); \
	PICK(bundle_v+d, bundle_acrossV+d, Y7, bundle_upV+d, Y6, xV)

// func crossBorder(f *field, from, to []int32) int
TEXT ·crossBorder(SB), NOSPLIT, $0-64
	VMOVUPD SIDE64, Y9
	EACH
	CROSS(0, 0, X10, X12, X14)
	CROSS(32, 16, X11, X13, X15)
	VINSERTI128 $1, X15, Y14, Y14
	ARRIVE
	END(Y15)
	MOVQ R9, ret+56(FP)
	RET

// RESULT stores a half's ranges and intensities.
#define RESULT(d, i, xHit, xReturned) \
	VCVTPS2PD xReturned, Y0; \
	VMOVUPD   Y0, d(R13); \
	VPMOVSXDQ bundle_diagonal+i(B), Y1; \
	VMOVUPD   bundle_u+d(B), Y0; \
	VBLENDVPD Y1, bundle_v+d(B), Y0, Y0; \
	VSUBPD    bundle_from+d(B), Y0, Y0; \
	VMULPD    bundle_per+d(B), Y0, Y0; \
	VMULPD    Y9, Y0, Y0; \
	VPMOVSXDQ xHit, Y1; \
	VMOVUPD   starts_length+d(AX), Y8; \
	VBLENDVPD Y1, Y0, Y8, Y0; \
	VMOVUPD   Y0, d(R12)

// func storeResults(f *field, from, to []int32) int
TEXT ·storeResults(SB), NOSPLIT, $0-64
	EACH
	IMUL3Q       $64, NUMBER, R12
	MOVQ         R12, R13
	ADDQ         field_ranges(F), R12
	ADDQ         field_returned(F), R13
	VBROADCASTSD field_perCell(F), Y9
	VMOVDQU      bundle_at(B), Y0
	VMOVDQU      bundle_left(B), Y4
	VPCMPGTD     ZERO, Y4, Y4
	VPSRAD       $31, Y0, Y1
	VPANDN       Y4, Y1, Y4              // hit, with steps left
	VPSRLD       $10, Y0, Y0
	VPAND        Y4, Y0, Y0
	VMOVDQU      Y0, bundle_index(B)
	GATHER(0, R10, bundle_index, Y2, Y1)
	VPAND        Y4, Y2, Y2              // slotEmpty returns 0
	VMOVDQU      Y2, bundle_index(B)
	GATHER(seen_ret, R11, bundle_index, Y5, Y1)
	VCMPPS       $3, Y5, Y5, Y15         // NaN
	STARTS
	RESULT(0, 0, X4, X5)
	VEXTRACTI128 $1, Y4, X4
	VEXTRACTI128 $1, Y5, X5
	RESULT(32, 16, X4, X5)
	END(Y15)
	MOVQ R9, ret+56(FP)
	RET
