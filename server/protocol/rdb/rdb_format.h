/**
 * @file
 * @brief The opcodes of an RDB file, which its reader (rdb_file.h) and its writer (rdb_writer.h) share.
 */
#ifndef BLITZDB_SERVER_RDB_FORMAT_H
#define BLITZDB_SERVER_RDB_FORMAT_H

enum { BZS_RDB_HEADER_SIZE = 9, BZS_RDB_LENGTH_SIZE_MAX = 9 };

/** The first byte of a record that is not a key. */
enum bzs_rdb_opcode {
    BZS_RDB_OPCODE_SLOT_INFO = 244,
    BZS_RDB_OPCODE_MODULE_AUX = 247,
    BZS_RDB_OPCODE_IDLE = 248,
    BZS_RDB_OPCODE_FREQ = 249,
    BZS_RDB_OPCODE_AUX = 250,
    BZS_RDB_OPCODE_RESIZEDB = 251,
    BZS_RDB_OPCODE_EXPIRETIME_MS = 252,
    BZS_RDB_OPCODE_EXPIRETIME = 253,
    BZS_RDB_OPCODE_SELECTDB = 254,
    BZS_RDB_OPCODE_EOF = 255,
};

/**
 * The name of an auxiliary field whose value says what BlitzDB could not write to the file. Redis and Valkey
 * log every field whose name begins with a percent sign when they load a file.
 */
#define BZS_RDB_LEFT_OUT "%blitzdb-left-out"

#endif
