/* An application's ordered tables as they are stored, for the kernel and for whoever reads its state. docs/spec/tables.md has the format.
 *
 *   schema.h   the declarations of tables, and the types of their fields
 *   page.h     a table's head and the pages of its B+ tree
 *   reader.h   finds rows, given a function that reads pages
 *   ids.h      the ids of wallet calls, which share the pages of one table
 *
 * Freestanding, like common/format. */
#ifndef COMMON_TABLES_TABLES_H
#define COMMON_TABLES_TABLES_H

#include "common/tables/ids.h"
#include "common/tables/page.h"
#include "common/tables/reader.h"
#include "common/tables/schema.h"

#endif
