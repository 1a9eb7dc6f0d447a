#include "vector/component.h"

#include <string.h>

#include "base/codec.h"

enum { HALF_SIGN = 0x8000, HALF_INFINITY = 0x7C00 };

/** Returns the bits of the float that equals a half-precision number. */
static uint32_t widen_half(uint32_t half) {
    uint32_t bits = (half & ~(uint32_t)HALF_SIGN) << 13;
    float single;
    memcpy(&single, &bits, sizeof single);
    single *= 0x1p112F; /* This corrects the bias of the exponent, and normalizes subnormal numbers. */
    memcpy(&bits, &single, sizeof bits);
    return bits | (half & HALF_SIGN) << 16 | ((half & HALF_INFINITY) == HALF_INFINITY ? 0x7F800000 : 0);
}

double bzd_component_load(enum bzd_component type, const void *vector, size_t index) {
    const uint8_t *at = (const uint8_t *)vector + index * bzd_component_size(type);
    union {
        uint16_t half;
        uint32_t bits;
        float single;
        double wide;
    } number;
    if (type == BZD_FLOAT64) {
        memcpy(&number, at, sizeof number.wide);
        return number.wide;
    }
    if (type == BZD_FLOAT32) {
        memcpy(&number, at, sizeof number.single);
    } else {
        memcpy(&number, at, sizeof number.half);
        number.bits = type == BZD_FLOAT16 ? widen_half(number.half) : (uint32_t)number.half << 16;
    }
    return number.single;
}

/** Rounds a double to a 16-bit format that has `fraction` bits after the point. Ties go to the even value. */
static __attribute__((noinline)) uint16_t narrow(double number, int fraction) {
    const uint64_t bits = bzd_bits_of_double(number), one = (uint64_t)1 << 52;
    const uint64_t sign = bits >> 48 & HALF_SIGN, infinity = (uint64_t)(HALF_SIGN - (1 << fraction));
    const int exponent = (int)(bits >> 52 & 0x7FF) - 1023 + (1 << (14 - fraction)) - 1;
    const int dropped = 52 - fraction + (exponent < 1 ? 1 - exponent : 0);
    if (dropped > 53)
        return (uint16_t)sign;
    const uint64_t digits = bits % one + one;
    uint64_t rounded = (digits + ((uint64_t)1 << (dropped - 1)) - 1 + (digits >> dropped & 1)) >> dropped;
    rounded += exponent < 1 ? 0 : (uint64_t)(exponent - 1) << fraction;
    return (uint16_t)(sign | (rounded < infinity ? rounded : infinity));
}

void bzd_component_store(enum bzd_component type, void *vector, size_t index, double number) {
    union {
        uint16_t half;
        float single;
        double wide;
    } stored = {.wide = number};
    if (type == BZD_FLOAT32)
        stored.single = (float)number;
    else if (type != BZD_FLOAT64)
        stored.half = narrow(number, type == BZD_FLOAT16 ? 10 : 7);
    memcpy((uint8_t *)vector + index * bzd_component_size(type), &stored, bzd_component_size(type));
}
