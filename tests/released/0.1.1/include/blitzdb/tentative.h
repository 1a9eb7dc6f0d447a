#ifndef BLITZDB_TENTATIVE_H
#define BLITZDB_TENTATIVE_H 
#include <blitzdb/section.h>
#ifdef __cplusplus
extern "C" {
#endif
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin_tentative(
    blitzdb *db, const blitzdb_section_options *options, blitzdb_section **section_out);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_reach(blitzdb_section *section,
                                                                   const blitzdb_key *keys, size_t count);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_pause(blitzdb_section *section);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_confirm(blitzdb_section *section);
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_abort(blitzdb_section *section);
BLITZDB_API size_t blitzdb_section_overhead(const blitzdb_section *section);
#ifdef __cplusplus
}
#endif
#endif
