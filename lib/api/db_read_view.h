/**
 * @file
 * @brief Closes the remaining read views of a database that is being closed.
 */
#ifndef BZD_API_DB_READ_VIEW_H
#define BZD_API_DB_READ_VIEW_H

struct bzd_core;

/** Closes the views that are still open. No other thread may be using the database. */
void bzd_read_views_close_all(struct bzd_core *core);

#endif
