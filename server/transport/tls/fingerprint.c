#include "transport/tls/fingerprint.h"

#include <dirent.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void hash_contents(crypto_generichash_state *state, int fd) {
    unsigned char buffer[4096];
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
        return;
    for (ssize_t size; (size = read(fd, buffer, sizeof(buffer))) > 0;)
        crypto_generichash_update(state, buffer, (size_t)size);
    explicit_bzero(buffer, sizeof(buffer));
}

/** Hashes a file's contents and its path, so that two files that swap contents count as changed. */
static uint64_t hash_file(int folder_fd, const char *path) {
    crypto_generichash_state state;
    uint64_t hash[crypto_generichash_BYTES_MIN / sizeof(uint64_t)];
    if (path == NULL)
        return 0;
    crypto_generichash_init(&state, NULL, 0, sizeof(hash));
    crypto_generichash_update(&state, (const unsigned char *)path, strlen(path) + 1);
    int fd = openat(folder_fd, path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd >= 0) {
        hash_contents(&state, fd);
        close(fd);
    }
    crypto_generichash_final(&state, (unsigned char *)hash, sizeof(hash));
    return hash[0];
}

/**
 * Returns the sum of the hashes of a directory's files. A sum does not depend on the order of the listing.
 */
static uint64_t hash_folder(const char *path) {
    DIR *folder = path != NULL ? opendir(path) : NULL;
    uint64_t sum = 0;
    if (folder == NULL)
        return 0;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;)
        sum += hash_file(dirfd(folder), entry->d_name);
    closedir(folder);
    return sum;
}

uint64_t bzs_tls_fingerprint(const struct bzs_tls_settings *settings) {
    return hash_file(AT_FDCWD, settings->cert_file) + hash_file(AT_FDCWD, settings->key_file) +
           hash_file(AT_FDCWD, settings->ca_file) + hash_folder(settings->ca_folder);
}
