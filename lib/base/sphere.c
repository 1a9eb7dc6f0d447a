#include "base/sphere.h"

#include <math.h> /* for fabs(), which is a single instruction */
#include <stdbool.h>
#include <string.h>

/** A number with more precision than a double has. Its value is the sum of both parts. */
struct wide {
    double high, low;
};

static constexpr int STEPS_PER_RADIAN = 16;

/** The sine and the cosine of 0, 1/16, 2/16, ... up to about pi / 4. */
static const struct wide known_angles[][2] = {
    {{0.0, 0.0}, {1.0, 0.0}},
    {{0.0624593178423802, -2.040259504585711e-18}, {0.9980475107000991, 3.3232291674141346e-17}},
    {{0.12467473338522769, -2.925947496057858e-18}, {0.992197667229329, 4.754870575189364e-17}},
    {{0.18640329676226988, 2.3493796901281573e-18}, {0.9824733131012553, -3.919920375420088e-17}},
    {{0.24740395925452294, -7.53102495590706e-18}, {0.9689124217106447, 5.071436662403936e-17}},
    {{0.30743851458038085, 1.1004366442765296e-19}, {0.9515679480481722, -3.8614834675674123e-17}},
    {{0.36627252908604757, -9.938814562106524e-18}, {0.9305076219123143, 4.488760003328074e-18}},
    {{0.42367625720393803, -2.331800700068871e-17}, {0.9058136834259364, 4.2864666490805214e-17}},
    {{0.479425538604203, -5.103969860556013e-18}, {0.8775825618903728, -4.2623149864279997e-17}},
    {{0.5333026735360201, 5.129318115032044e-17}, {0.8459244992310679, 1.549506647350329e-17}},
    {{0.5850972729404622, -5.4883972461161805e-17}, {0.8109631195052179, -3.091333486122179e-17}},
    {{0.6346070800152693, -3.4568582392624965e-17}, {0.7728349461524715, 4.231014921891023e-17}},
    {{0.6816387600233341, 4.410467313197903e-17}, {0.7316888688738209, -1.0475824306512768e-17}},
    {{0.7260086552607126, -1.573621815339587e-17}, {0.6876855622205048, 3.5430696752823923e-17}},
};

/** The coefficients of x^5, x^7, ... in the Taylor series of the arcsine. */
static const double arcsine_terms[] = {0.075,
                                       0.044642857142857144,
                                       0.030381944444444444,
                                       0.022372159090909092,
                                       0.017352764423076924,
                                       0.01396484375,
                                       0.011551800896139705,
                                       0.009761609529194078,
                                       0.008390335809616815,
                                       0.0073125258735988454,
                                       0.006447210311889649,
                                       0.005740037670841924,
                                       0.005153309682319905,
                                       0.004660143486915096,
                                       0.004240907093679363,
                                       0.003880964558837669,
                                       0.0035692053938259347,
                                       0.003297059503473485,
                                       0.0030578216492580306,
                                       0.002846178401108942,
                                       0.00265787063820729,
                                       0.0024894486782468836,
                                       0.002338091892111975,
                                       0.0022014739737101384};

static const struct wide one_sixth = {0.16666666666666666, 9.25185853854297e-18};
static const struct wide half_pi = {1.5707963267948966, 6.123233995736766e-17};

/**
 * Below this angle, the first term of a series is so much larger than the others that plain double arithmetic
 * is precise enough.
 */
static const double small_angle = 0.125;

/** Keeps the leading 26 bits, so that the product of two such numbers is exact. */
static inline double leading_bits(double number) {
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    bits &= UINT64_MAX << 27;
    memcpy(&number, &bits, sizeof bits);
    return number;
}

static inline struct wide times(struct wide a, struct wide b) {
    double a_head = leading_bits(a.high), b_head = leading_bits(b.high);
    double a_tail = a.high - a_head + a.low, b_tail = b.high - b_head + b.low;
    return (struct wide){a_head * b_head, a_head * b_tail + a_tail * (b.high + b.low)};
}

/** Adds two numbers. The first must be zero or have the larger magnitude. */
static inline struct wide plus(struct wide a, struct wide b) {
    double sum = a.high + b.high;
    return (struct wide){sum, a.high - sum + b.high + (a.low + b.low)};
}

static inline double rounded(struct wide number) {
    return number.high + number.low;
}

/** Returns sin(x) - x for a small angle. */
static inline double sine_excess(double x) {
    const double square = x * x;
    const double rest =
        1.0 / 120 - square * (1.0 / 5040 - square * (1.0 / 362880 - square * (1.0 / 39916800)));
    return (square * rest - one_sixth.high) * x * square;
}

/** Returns cos(x) - 1. The magnitude of x must be at most half the step of `known_angles`. */
static inline double cosine_excess(double x) {
    const double square = x * x;
    return square * (square * (1.0 / 24 - square * (1.0 / 720 - square * (1.0 / 40320))) - 0.5);
}

/**
 * Returns the sine or cosine of an angle from 0 to pi / 4. It starts from the nearest known angle, and uses
 * the formula for a sum of angles.
 */
static inline double from_known_angle(double angle, double angle_low, bool is_cosine) {
    const int step = (int)(angle * STEPS_PER_RADIAN + 0.5);
    const double offset = angle - (double)step / STEPS_PER_RADIAN, sign = is_cosine ? -1 : 1;
    const struct wide value = known_angles[step][is_cosine], slope = known_angles[step][!is_cosine];
    const struct wide rise = times(slope, (struct wide){sign * offset, sign * angle_low});
    const double curve = value.high * cosine_excess(offset) + sign * slope.high * sine_excess(offset);
    return rounded(plus(value, (struct wide){rise.high, rise.low + curve}));
}

/** Returns sin(angle + turns * pi / 2) for an angle from 0 to pi. */
static inline double turned_sine(double angle, int turns) {
    const int quarters = (angle > half_pi.high / 2) + (angle > 3 * half_pi.high / 2);
    const double rest = angle - quarters * half_pi.high, side = rest < 0 ? -1 : 1;
    turns += quarters;
    const bool is_cosine = turns % 2 != 0;
    const double value = from_known_angle(side * rest, -side * quarters * half_pi.low, is_cosine);
    return (turns < 2 ? 1 : -1) * (is_cosine ? 1 : side) * value;
}

double bzd_sin(double angle) {
    if (fabs(angle) < small_angle)
        return angle + sine_excess(angle);
    return angle < 0 ? -turned_sine(-angle, 0) : turned_sine(angle, 0);
}

double bzd_cos(double angle) {
    return turned_sine(fabs(angle), 1);
}

/** Sums the series of (asin(x) - x - x^3 / 6) / x^3 for x up to 1/2, given the square of x. */
static inline double arcsine_rest(double square) {
    const size_t count = sizeof arcsine_terms / sizeof *arcsine_terms;
    double sum = 0, power = square;
    for (size_t i = 0; i < count && power * square > 0x1p-62; i += 2) {
        sum += power * (arcsine_terms[i] + square * arcsine_terms[i + 1]);
        power *= square * square;
    }
    return sum;
}

static struct wide wide_arcsine(struct wide x) {
    const struct wide square = times(x, x);
    const struct wide factor = plus(one_sixth, (struct wide){arcsine_rest(rounded(square)), 0});
    return plus(x, times(times(x, square), factor));
}

double bzd_asin(double sine) {
    if (sine < small_angle)
        return sine + (one_sixth.high + arcsine_rest(sine * sine)) * (sine * (sine * sine));
    if (sine <= 0.5)
        return rounded(wide_arcsine((struct wide){sine, 0}));
    if (sine >= 1)
        return half_pi.high;
    /* The series converges slowly near 1, so this uses asin(s) = pi / 2 - 2 asin(sqrt((1 - s) / 2)). */
    const double square = (1 - sine) / 2;
    struct wide root = {bzd_sqrt(square), 0};
    const struct wide guess = times(root, root);
    root.low = (square - guess.high - guess.low) / (2 * root.high);
    const struct wide angle = wide_arcsine(root);
    return rounded(plus(half_pi, (struct wide){-2 * angle.high, -2 * angle.low}));
}
