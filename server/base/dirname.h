/**
 * @file
 * @brief Declares dirname() in place of libgen.h, which conflicts with the string.h of musl 1.2.3 in C23.
 */
#ifndef BLITZDB_SERVER_DIRNAME_H
#define BLITZDB_SERVER_DIRNAME_H

char *dirname(char *path);

#endif
