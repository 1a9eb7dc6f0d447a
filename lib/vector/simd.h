/**
 * @file
 * @brief Chooses the vector instructions at run time. The choice is passed to each kernel as a value, so a
 * test can compare all kernels that the processor can run.
 */
#ifndef BZD_VECTOR_SIMD_H
#define BZD_VECTOR_SIMD_H

#include <stdint.h>

#include "base/cpu.h"

#ifdef __x86_64__
#include <immintrin.h>
#define BZD_FOR_AVX2 __attribute__((target("avx2,fma,f16c")))
#define BZD_FOR_AVX512 __attribute__((target("avx2,fma,f16c,avx512f,avx512bw")))
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

/** A processor that supports one level also supports the levels below it. */
enum bzd_simd {
    BZD_SIMD_PORTABLE,
    BZD_SIMD_BASIC, /**< AVX2 with FMA and F16C, or NEON */
    BZD_SIMD_AVX512,
};

/** Four floats or integers, which the compiler keeps in an SSE or NEON register. They need no alignment. */
typedef float __attribute__((vector_size(16), aligned(1), may_alias)) bzd_quad;
typedef int32_t __attribute__((vector_size(16), aligned(1), may_alias)) bzd_quad_bits;

static inline float bzd_quad_sum(bzd_quad lanes) {
    return (lanes[0] + lanes[2]) + (lanes[1] + lanes[3]);
}

static inline enum bzd_simd bzd_simd_best(void) {
#ifdef __x86_64__
    /* F16C is not tested, because not every compiler supports that test. Every processor with AVX2 and FMA
     * has it. */
    if (!BZD_CPU_HAS(AVX2, "avx2") || !BZD_CPU_HAS(FMA, "fma"))
        return BZD_SIMD_PORTABLE;
    return BZD_CPU_HAS(AVX512BW, "avx512bw") ? BZD_SIMD_AVX512 : BZD_SIMD_BASIC;
#elif defined(__aarch64__)
    return BZD_SIMD_BASIC;
#else
    return BZD_SIMD_PORTABLE;
#endif
}

#endif
