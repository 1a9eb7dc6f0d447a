/** Finds a ready-made codec by its name. */
#include <blitzdb/compression.h>

#include <stdbool.h>
#include <string.h>

#include "base/error.h"
#include "codecs/codec_lz4.h"
#include "codecs/codec_zstd.h"

blitzdb_status blitzdb_codec_find(const char *name, const blitzdb_codec **codec_out, blitzdb_error *error) {
    bzd_error_clear(error);
    if (name == NULL || codec_out == NULL)
        return bzd_error_complete(error, BLITZDB_INVALID);
    const bool is_lz4 = strcmp(name, "lz4") == 0, is_none = strcmp(name, "no") == 0;
    if (!is_lz4 && !is_none && strcmp(name, "zstd") != 0)
        return bzd_error_set(error, BLITZDB_INVALID, 0, "there is no codec '%.32s'; use no, lz4 or zstd",
                             name);
    const blitzdb_codec *codec = is_none ? NULL : is_lz4 ? bzd_codec_lz4_load() : bzd_codec_zstd_load();
    if (!is_none && codec == NULL)
        return bzd_error_set(error, BLITZDB_UNSUPPORTED, 0, "%s cannot be loaded; install the package %s",
                             is_lz4 ? BZD_LZ4_LIBRARY : BZD_ZSTD_LIBRARY, is_lz4 ? "liblz4-1" : "libzstd1");
    *codec_out = codec;
    return BLITZDB_OK;
}
