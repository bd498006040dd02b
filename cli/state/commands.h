/* The commands that read a rollup's state. */
#ifndef CLI_STATE_COMMANDS_H
#define CLI_STATE_COMMANDS_H

int dsn_state(int argc, char **argv);
int dsn_table(int argc, char **argv);

#endif
