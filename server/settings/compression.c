#include "settings/compression.h"

#include "settings/config_table.h"

static blitzdb_status find(int64_t choice, const blitzdb_codec **codec_out, blitzdb_error *error) {
    return blitzdb_codec_find(bzs_compression_names[choice], codec_out, error);
}

bool bzs_compression_find(int64_t choice, const struct bzs_config_place *place,
                          const blitzdb_codec **codec_out) {
    blitzdb_error error;
    return find(choice, codec_out, &error) == BLITZDB_OK ||
           bzs_config_refuse(place, "'value-compression %s': %s", bzs_compression_names[choice], error.text);
}

const blitzdb_codec *bzs_compression_codec(const struct bzs_config *config) {
    const blitzdb_codec *codec;
    return find(config->compression, &codec, NULL) == BLITZDB_OK ? codec : NULL;
}
