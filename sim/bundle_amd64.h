// AVX2 versions of ray.go and walk.go, with the same names and bit-identical results.
// A register holds eight int32 or float32 lanes. Positions are float64 and take two
// halves: a macro for one half gets its offset d among float64 and i among int32.

// Registers of every pass: the field, and the current bundle and its number.
#define F R8
#define B BX
#define NUMBER DX

// EACH and END enclose the body of a pass: func(f *field, from, to []int32) int.
#define EACH \
	MOVQ    f+0(FP), F; \
	MOVQ    from_base+8(FP), SI; \
	MOVQ    from_len+16(FP), CX; \
	MOVQ    to_base+32(FP), DI; \
	MOVQ    field_slots(F), R10; \
	MOVQ    field_marks(F), R11; \
	XORL    R9, R9; \
	JMP     more; \
each: \
	MOVL    (SI), NUMBER; \
	ADDQ    $4, SI; \
	IMUL3Q  $bundle__size, NUMBER, B; \
	ADDQ    field_bundles(F), B

// END lists the bundle in to if any lane of mask is set, without a branch.
#define END(mask) \
	MOVL      NUMBER, (DI)(R9*4); \
	VMOVMSKPS mask, AX; \
	NEGL      AX; \
	ADCQ      $0, R9; \
more: \
	DECQ      CX; \
	JGE       each; \
	VZEROUPPER

#define ZERO ·splat+splats_zero(SB)
#define ONE ·splat+splats_one(SB)
#define LAST ·splat+splats_last(SB)
#define SIDE ·splat+splats_side(SB)
#define SIDE64 ·splat+splats_side64(SB)
#define SIGN64 ·splat+splats_sign64(SB)
#define ABS64 ·splat+splats_abs64(SB)

// GATHER loads the int32 at base + offset + 4*index into each lane of to. The indexes are in a
// field of the bundle. VPGATHERDD is slower than this on many processors.
#define LANE(offset, base, index, bit, to, tmp) \
	MOVL         index(B), AX; \
	VPBROADCASTD offset(base)(AX*4), tmp; \
	VPBLENDD     $bit, tmp, to, to

#define GATHER(offset, base, indexes, to, tmp) \
	MOVL         indexes(B), AX; \
	VPBROADCASTD offset(base)(AX*4), to; \
	LANE(offset, base, indexes+4, 2, to, tmp); \
	LANE(offset, base, indexes+8, 4, to, tmp); \
	LANE(offset, base, indexes+12, 8, to, tmp); \
	LANE(offset, base, indexes+16, 16, to, tmp); \
	LANE(offset, base, indexes+20, 32, to, tmp); \
	LANE(offset, base, indexes+24, 64, to, tmp); \
	LANE(offset, base, indexes+28, 128, to, tmp)

// ALONGV and ALONGU are walk.alongV and walk.alongU for n+1 steps. Every value is an
// integer below 2^24 (see maxBundleReach), so float32 is exact.
#define ALONGV(n, to) \
	VCVTDQ2PS  n, to; \
	VMULPS     bundle_dv(B), to, to; \
	VADDPS     bundle_balance(B), to, to; \
	VADDPS     bundle_du(B), to, to; \
	VDIVPS     bundle_du(B), to, to; \
	VCVTTPS2DQ to, to

#define DIVIDEND(n, to) \
	VCVTDQ2PS n, to; \
	VMULPS    bundle_du(B), to, to; \
	VSUBPS    bundle_balance(B), to, to; \
	VADDPS    bundle_dvLess(B), to, to

#define QUOTIENT(dividend, to) \
	VDIVPS     bundle_divisor(B), dividend, to; \
	VCVTTPS2DQ to, to

#define ALONGU(n, to) DIVIDEND(n, to); QUOTIENT(to, to)

// OUT is walk.out for restU+1 and restV+1 steps. It stores m and n, 0 outside mask,
// and overwrites restU, restV and Y13 to Y15.
#define OUT(restU, restV, mask) \
	ALONGV(restU, Y13); \
	ALONGU(restV, Y14); \
	VPADDD    ONE, restU, restU; \
	VPADDD    ONE, restV, restV; \
	VPCMPGTD  Y13, restV, Y15; \
	VBLENDVPS Y15, restU, Y14, Y14; \
	VPMINSD   restV, Y13, Y13; \
	VPAND     mask, Y14, Y14; \
	VPAND     mask, Y13, Y13; \
	VMOVDQU   Y14, bundle_m(B); \
	VMOVDQU   Y13, bundle_n(B)

// ARRIVE takes the truncated u in X10 and X11, v in X12 and X13, and the steps left in
// Y14. It stores the cell and its region, and leaves the lanes that go on in Y14 and
// those among them in an empty region in Y15.
#define ARRIVE \
	VINSERTI128  $1, X11, Y10, Y10; \
	VINSERTI128  $1, X13, Y12, Y12; \
	VPADDD       bundle_mirrorU(B), Y10, Y10; \
	VPADDD       bundle_mirrorV(B), Y12, Y12; \
	VMOVDQU      Y10, bundle_cellU(B); \
	VMOVDQU      Y12, bundle_cellV(B); \
	VPSRAD       $5, Y10, Y10; \
	VPSRAD       $5, Y12, Y12; \
	VPMULLD      bundle_strideU(B), Y10, Y10; \
	VPMULLD      bundle_strideV(B), Y12, Y12; \
	VPADDD       bundle_origin(B), Y10, Y10; \
	VPADDD       Y12, Y10, Y10; \
	VPBROADCASTD field_last(F), Y12; \
	VPMINUD      Y12, Y10, Y10; \
	VMOVDQU      Y10, bundle_place(B); \
	GATHER(0, R10, bundle_place, Y15, Y12); \
	VMOVDQU      Y15, bundle_slot(B); \
	VMOVDQU      Y14, bundle_left(B); \
	VPCMPGTD     ZERO, Y14, Y14; \
	VPAND        bundle_going(B), Y14, Y14; \
	VMOVDQU      Y14, bundle_going(B); \
	VPCMPEQD     ZERO, Y15, Y15; \
	VPAND        Y14, Y15, Y15; \
	VMOVDQU      Y15, bundle_leaping(B)
