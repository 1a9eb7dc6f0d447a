#include "transport/tls/peer_names.h"

#include <stdlib.h>
#include <string.h>

#include "transport/tls/library.h"

static bool is_common_name(const gnutls_x509_ava_st *attribute) {
    const char *oid = (const char *)attribute->oid.data;
    return bzs_slice_equals((struct bzs_slice){oid, strnlen(oid, attribute->oid.size)},
                            bzs_slice_of(GNUTLS_OID_X520_COMMON_NAME));
}

/** Reads the attributes one by one, because gnutls_x509_crt_get_dn_by_oid() escapes their values. */
static bool visit_common_name(gnutls_x509_crt_t certificate, bzs_name_visitor *visit, void *user) {
    gnutls_x509_dn_t subject;
    gnutls_x509_ava_st attribute;
    if (bzs_gnutls.x509_crt_get_subject(certificate, &subject) < 0)
        return false;
    for (int part = 0; bzs_gnutls.x509_dn_get_rdn_ava(subject, part, 0, &attribute) >= 0; part++) {
        for (int i = 0; bzs_gnutls.x509_dn_get_rdn_ava(subject, part, i, &attribute) >= 0; i++) {
            if (is_common_name(&attribute)) {
                visit(user, (struct bzs_slice){(const char *)attribute.value.data, attribute.value.size});
                return true;
            }
        }
    }
    return true;
}

/**
 * Visits the URIs among a certificate's subject alternative names. `size_max` is the size of the certificate,
 * and so an upper bound for the size of each name.
 */
static bool visit_uris(gnutls_x509_crt_t certificate, size_t size_max, bzs_name_visitor *visit, void *user) {
    char *name = malloc(size_max);
    int type = name != NULL ? 0 : GNUTLS_E_MEMORY_ERROR;
    for (unsigned i = 0; type >= 0; i++) {
        size_t size = size_max;
        type = bzs_gnutls.x509_crt_get_subject_alt_name(certificate, i, name, &size, NULL);
        if (type == GNUTLS_SAN_URI && visit(user, (struct bzs_slice){name, size}))
            break;
    }
    free(name);
    return type >= 0 || type == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE;
}

bool bzs_peer_names_visit(gnutls_session_t session, enum bzs_user_field field, bzs_name_visitor *visit,
                          void *user) {
    unsigned count = 0;
    const gnutls_datum_t *chain = bzs_gnutls.certificate_get_peers(session, &count);
    gnutls_x509_crt_t certificate;
    if (chain == NULL || count == 0)
        return true;
    if (bzs_gnutls.x509_crt_init(&certificate) < 0)
        return false;
    bool is_read = bzs_gnutls.x509_crt_import(certificate, &chain[0], GNUTLS_X509_FMT_DER) >= 0 &&
                   (field == BZS_USER_FIELD_CN ? visit_common_name(certificate, visit, user)
                                               : visit_uris(certificate, chain[0].size, visit, user));
    bzs_gnutls.x509_crt_deinit(certificate);
    return is_read;
}
