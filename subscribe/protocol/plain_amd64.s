#include "textflag.h"

// func plainBlocks(text []byte) int
//
// SSE2, which every amd64 has. With its bit 1 turned, a quote is the next after the
// control characters; a backslash is 0 when it is turned by itself.
TEXT ·plainBlocks(SB), NOSPLIT, $0-32
	MOVQ text_base+0(FP), SI
	MOVQ text_len+8(FP), DX
	ANDQ $~31, DX
	MOVQ $0x0202020202020202, AX
	MOVQ AX, X5
	PUNPCKLQDQ X5, X5
	MOVQ $0x2020202020202020, AX
	MOVQ AX, X6
	PUNPCKLQDQ X6, X6
	MOVQ $0x5c5c5c5c5c5c5c5c, AX
	MOVQ AX, X7
	PUNPCKLQDQ X7, X7
	XORQ CX, CX

block:
	CMPQ CX, DX
	JAE  done
	MOVOU (SI)(CX*1), X0
	MOVOU 16(SI)(CX*1), X1
	MOVO X0, X2
	MOVO X1, X3
	PCMPEQB X7, X2
	PCMPEQB X7, X3
	POR  X3, X2 // backslashes
	PXOR X5, X0
	PXOR X5, X1
	PMINUB X1, X0
	MOVO X0, X1
	PMINUB X6, X1
	PCMPEQB X1, X0 // quotes and control characters
	POR  X2, X0
	PMOVMSKB X0, AX
	TESTL AX, AX
	JNZ  done
	ADDQ $32, CX
	JMP  block

done:
	MOVQ CX, ret+24(FP)
	RET
