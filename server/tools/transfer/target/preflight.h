/**
 * @file
 * @brief Measures the source of an import or restore, and refuses a target that cannot take its data.
 *
 * A file is read once for this, which also finds any damage. A server is asked for its figures, and its keys
 * are read only if those figures suggest that the data does not fit. A pipe that is read as it arrives is not
 * checked.
 */
#ifndef BLITZDB_TRANSFER_PREFLIGHT_H
#define BLITZDB_TRANSFER_PREFLIGHT_H

#include "entry_source.h"
#include "target/deployment.h"
#include "transfer_options.h"

/**
 * Makes the checks, and leaves the source at its beginning.
 * @param source is not used, and may be NULL, if the options name a server as the source
 * @param deployment NULL if the target is a directory
 */
bool bzx_preflight(struct bzx_options *options, struct bzx_source *source, struct bzx_deployment *deployment,
                   struct bzx_failure *failure);

#endif
