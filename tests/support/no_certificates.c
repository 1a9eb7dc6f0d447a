/**
 * @file
 * @brief Keeps the unit tests from loading the certificates of the system.
 *
 * Criterion initializes libgit2, with which it prints differences. Debian's libgit2 then parses every
 * certificate with Mbed TLS, which takes longer than most tests. No test makes a connection with that
 * library.
 */

/* This definition takes the place of the one in Mbed TLS. */
__attribute__((visibility("default"))) int mbedtls_x509_crt_parse_file(void *chain, const char *path);

int mbedtls_x509_crt_parse_file(void *chain, const char *path) {
    (void)chain;
    (void)path;
    return 0;
}
