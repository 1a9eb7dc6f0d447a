/**
 * @file
 * @brief Chooses at run time between portable code and code for AVX-512, AVX2 or POPCNT.
 */
#ifndef BZD_SIMD_H
#define BZD_SIMD_H

#include <stdint.h>

#include "base/cpu.h"

/* A test compiles this folder once more with BZD_SIMD_PORTABLE, to check the code for other processors. */
#if !defined(BZD_SIMD_PORTABLE) && defined(__x86_64__)
#include <immintrin.h>
#define BZD_SIMD_X86 1
#define BZD_WITH_AVX2 __attribute__((target("avx2")))
#define BZD_HAS_AVX2() BZD_CPU_HAS(AVX2, "avx2")
#define BZD_WITH_VPOPCNT __attribute__((target("avx512f,avx512vpopcntdq")))
#define BZD_HAS_VPOPCNT() BZD_CPU_HAS(AVX512_VPOPCNTDQ, "avx512vpopcntdq")
#define BZD_WITH_POPCNT __attribute__((target("popcnt")))
#define BZD_HAS_POPCNT() BZD_CPU_HAS(POPCNT, "popcnt")
#else
#define BZD_SIMD_X86 0
#define BZD_WITH_AVX2
#define BZD_HAS_AVX2() 0
#define BZD_WITH_POPCNT
#define BZD_HAS_POPCNT() 0
#endif

/**
 * Marks a function that is always inlined, so that it is compiled with the instruction set of each caller.
 */
#define BZD_FOR_EACH_TARGET inline __attribute__((always_inline))

/** Four words, which the compiler keeps in the widest registers that the function may use. */
typedef uint64_t __attribute__((vector_size(32))) bzd_wide;

#endif
