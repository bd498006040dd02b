/* The subcommands of `dsn election` (docs/operate/elections.md), with the conventions of dsn.h. */
#ifndef CLI_ELECTION_COMMANDS_H
#define CLI_ELECTION_COMMANDS_H

int dsn_election_open(int argc, char **argv);
int dsn_election_join(int argc, char **argv);
int dsn_election_apply(int argc, char **argv);
int dsn_election_status(int argc, char **argv);
int dsn_election_pause(int argc, char **argv);
int dsn_election_pay(int argc, char **argv);

#endif
