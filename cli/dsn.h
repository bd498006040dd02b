/* The subcommands of `dsn`. Each gets its own arguments, argv[0] being the subcommand's full name,
 * and returns the exit code: 0 done, 1 failed, 2 wrong flags or files. */
#ifndef CLI_DSN_H
#define CLI_DSN_H

#include "cli/fail.h"
#include "common/config/config.h"
#include "common/format/format.h"
#include "common/membership/membership.h"
#include "rollup-kernel/host/host.h"

int dsn_dev(int argc, char **argv);
int dsn_advance(int argc, char **argv);
int dsn_rewind(int argc, char **argv);
int dsn_keygen(int argc, char **argv);
int dsn_committee_new(int argc, char **argv);
int dsn_committee_join(int argc, char **argv);
int dsn_committee_propose(int argc, char **argv);
int dsn_committee_check(int argc, char **argv);
int dsn_committee_show(int argc, char **argv);
int dsn_committee_admit(int argc, char **argv);
int dsn_committee_ca(int argc, char **argv);
int dsn_committee_update(int argc, char **argv);
int dsn_committee_next(int argc, char **argv);
int dsn_committee_sign(int argc, char **argv);
int dsn_committee_submit(int argc, char **argv);
int dsn_committee_rekey(int argc, char **argv);
int dsn_committee_move(int argc, char **argv);
int dsn_status(int argc, char **argv);
int dsn_doctor(int argc, char **argv);
int dsn_submit(int argc, char **argv);
int dsn_sign(int argc, char **argv);
int dsn_verify(int argc, char **argv);
int dsn_verify_proof(int argc, char **argv);
int dsn_verify_receipt(int argc, char **argv);
int dsn_verify_rollup(int argc, char **argv);
int dsn_pack_kernel(int argc, char **argv);
int dsn_kernel_info(int argc, char **argv);
int dsn_kernel_wrap(int argc, char **argv);
int dsn_kernel_compile(int argc, char **argv);
int dsn_new_app(int argc, char **argv);
int dsn_account(int argc, char **argv);
int dsn_call(int argc, char **argv);
int dsn_outcome(int argc, char **argv);
int dsn_bridge(int argc, char **argv);
int dsn_snapshot_export(int argc, char **argv);
int dsn_snapshot_import(int argc, char **argv);
int dsn_snapshot_fetch(int argc, char **argv);
int dsn_snapshot_info(int argc, char **argv);
int dsn_settings_propose(int argc, char **argv);
int dsn_settings_sign(int argc, char **argv);
int dsn_settings_message(int argc, char **argv);
int dsn_upgrade_rehearse(int argc, char **argv);
int dsn_upgrade_propose(int argc, char **argv);
int dsn_upgrade_sign(int argc, char **argv);
int dsn_upgrade_post(int argc, char **argv);
int dsn_upgrade_status(int argc, char **argv);

/* Flags of how payload comes, into mode, publishers and slots. ERR_CONFIG with a line. */
extern const char *const dsn_modes[]; /* names of enum config_mode */
enum status dsn_read_payload(struct config_settings *ret,
                             uint32_t mode,
                             const struct config_list *publishers,
                             const struct config_list *slots,
                             struct error_line *error);

/* Appends the members of another file. ERR_CONFIG when there are too many. */
enum status dsn_committee_add(struct committee_file *file,
                              const struct committee_file *added,
                              struct error_line *error);

/* Applies --namespaces and --remove. ERR_CONFIG. */
enum status dsn_committee_edit(struct committee_file *file,
                               uint64_t namespaces,
                               const struct config_list *leavers,
                               struct error_line *error);

/* The flags that name a member's hosts. `host` also stands for each of the others that is "". */
struct dsn_hosts {
    const char *host;
    const char *client_host; /* the two gRPC ports */
    const char *http_host;
};

/* Its five addresses; "" and 0 leave host and ports as they are. ERR_CONFIG. */
enum status dsn_committee_place(struct authority_entry *entry,
                                const struct dsn_hosts *hosts,
                                uint32_t port_base,
                                struct error_line *error);

/* The width of a column with the members' names, at least `least`. */
int dsn_committee_name_width(const struct committee_file *file, int least);

/* Members, quorum, what is odd, digests. */
void dsn_committee_print(const struct committee_file *file);

/* Makes a new network of the members: its file, which must not exist, and on stdout what it is. */
enum status dsn_committee_assemble(struct committee_file *file,
                                   const char *path,
                                   struct error_line *error);

/* A fresh key in a new file of mode 0600. */
enum status dsn_make_key(struct public_key *ret_key, const char *path, struct error_line *error);

#endif
