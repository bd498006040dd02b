/* Each process has its own copy of its program's variables, so those that the world shares with programs are here. */
#include "tests/system/programs/hostile/conduct.h"
#include "tests/system/programs/l1_meter.h"

struct conduct conduct;
struct l1_meter l1_meter;
