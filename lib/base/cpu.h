/**
 * @file
 * @brief Tests at run time whether an x86-64 processor has an instruction set.
 *
 * glibc has examined the processor before the library is loaded, so its result is used where it is available.
 * The compiler's built-in test would link 5 KB of code that examines the processor again.
 */
#ifndef BZD_CPU_H
#define BZD_CPU_H

#if defined(__x86_64__) && __has_include(<sys/platform/x86.h>)
#include <sys/platform/x86.h>
#endif

/** The two arguments are the names that glibc and the compiler have for the same instruction set. */
#ifdef CPU_FEATURE_ACTIVE
#define BZD_CPU_HAS(glibc_name, compiler_name) CPU_FEATURE_ACTIVE(glibc_name)
#else
#define BZD_CPU_HAS(glibc_name, compiler_name) (__builtin_cpu_supports(compiler_name) != 0)
#endif

#endif
