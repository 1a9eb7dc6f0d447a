/**
 * @file
 * @brief The names that version 0.1.1 used for the contents of optimistic.h. They remain supported.
 *
 * New programs should include optimistic.h instead.
 */
#ifndef BLITZDB_TENTATIVE_H
#define BLITZDB_TENTATIVE_H

#include <blitzdb/optimistic.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief The former name of blitzdb_section_begin_optimistic().
 * @copydetails blitzdb_section_begin_optimistic
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin_tentative(
    blitzdb *db, const blitzdb_section_options *options, blitzdb_section **section_out);

/**
 * @brief The former name of blitzdb_section_add_keys().
 * @copydetails blitzdb_section_add_keys
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_reach(blitzdb_section *section,
                                                                   const blitzdb_key *keys, size_t count);

/**
 * @brief The former name of blitzdb_section_validate().
 * @copydetails blitzdb_section_validate
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_confirm(blitzdb_section *section);

/**
 * @brief The former name of blitzdb_section_rollback().
 * @copydetails blitzdb_section_rollback
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_abort(blitzdb_section *section);

#ifdef __cplusplus
}
#endif

#endif
