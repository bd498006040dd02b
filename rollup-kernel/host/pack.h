/* Packing: kernel.wasm and the configuration it is originated with (rollup-kernel/kernel/config.h).
 */
#ifndef HOST_PACK_H
#define HOST_PACK_H

#include "common/tezos/tezos.h"
#include "rollup-kernel/kernel/config.h"

/* A kernel up to this size can be originated without an installer: one operation carries it. */
#define PACK_BYTES_MAX 32300u

/* True for a kernel built from release 5b4c319, packed or not (first_layout.h). */
bool pack_takes_first_layout(struct bytes wasm);

/* True for a DSN kernel, packed or not, that can only follow namespace 0. */
bool pack_lacks_namespaces(struct bytes wasm);

/* The newest version of the bridge contract that a kernel with a bridge supports. */
uint32_t pack_bridge_version(struct bytes wasm);

/* True if the kernel has the code of DSN's bridge, and pays no kind of account above tz5. With a bridge, it loses such an account's
 * failed deposit. False for a wrapped kernel. */
bool pack_lacks_new_kinds(struct bytes wasm);

/* What a kernel of that namespace is packed with; `first` is the network's first committee. */
struct config_namespace pack_namespace(const struct committee *first, namespace_t ns);

/* The kernel with the section behind it, from malloc. ERR_CONFLICT when it is packed already,
 * ERR_MALFORMED when it is not a module, ERR_CONFIG when the configuration is not one a kernel
 * takes, ERR_VERSION when it takes the first layout, or lacks namespaces and needs them. */
enum status pack_kernel(uint8_t **ret_packed,
                        size_t *ret_len,
                        struct bytes wasm,
                        const struct config *config);

/* An installer of a packed kernel of any size (rollup-kernel/kernel/apps/installer.c), from malloc: with the same
 * configuration section, and behind it one named `root` that ends with the root of the kernel's page tree. The pages go to
 * `emit`. */
void pack_installer(uint8_t **ret_installer,
                    size_t *ret_len,
                    struct bytes packed,
                    page_emit *emit,
                    void *context);

/* The layout in a section that pack_declaration wrote. No release's tools find it too old for a state. */
#define PACK_LAYOUT_UNKNOWN UINT32_MAX

/* A module with the section UPGRADE_SECTION added, from malloc. In a packed kernel it precedes the configuration, which is read from
 * the end of the file. */
void pack_declaration(uint8_t **ret_declared, size_t *ret_len, struct bytes wasm);

/* True if the kernel has that section and the code of a trial. Only such a kernel undoes its own failed upgrade, and requires the
 * section of its successor. */
bool pack_runs_trial(struct bytes wasm);

/* True if the kernel accepts settings and announcements from the appointed members of a guarded election. */
bool pack_counts_appointed(struct bytes wasm);

/* True if the kernel, wrapped or not, obeys a governance. The plain kernel and those of earlier releases ignore it. */
bool pack_obeys_governance(struct bytes wasm);

/* The KT1 hash that such a kernel is packed with. False without one. */
bool pack_read_governance(uint8_t ret_contract[CONFIG_CONTRACT_BYTES], struct bytes wasm);

/* The root of an installer's page tree. False for any other file. */
bool pack_read_root(struct digest *ret_root, struct bytes installer);

/* The application that the kernel was built for, with its parameters in hex; false when they are no hex or too many. */
bool pack_own_application(struct config *config, const char *parameters);

/* True for a result of wrap_kernel, packed or not. */
bool pack_is_wrapped(struct bytes wasm);

/* Sets the application and the bridge that a wrapped kernel needs. `timeout` is T, in L1 levels. */
void pack_wrapped(struct config *config, uint32_t timeout);

/* True for a DSN kernel that has the applications log and counter, and none of its own.
 */
bool pack_is_stock_kernel(struct bytes wasm);

/* True for a module that has none of DSN's code, so that only wrap_kernel can put it behind DSN. */
bool pack_is_foreign(struct bytes wasm);

/* Who may publish slots: tz1 to tz5 addresses as L1 writes them. ERR_MALFORMED. */
enum status pack_read_publisher(uint8_t ret_publisher[PUBLISHER_BYTES], const char *text);
void pack_write_publisher(char ret_text[BASE58_TEXT_MAX], const uint8_t publisher[PUBLISHER_BYTES]);

/* Any account or contract of Tezos, as Micheline has it. ERR_MALFORMED. */
enum status pack_read_address(uint8_t ret_address[L1_ADDRESS_BYTES], const char *text);

/* The configuration of a packed kernel. ERR_NOT_FOUND when there is none; otherwise as
 * config_decode. */
enum status pack_read_config(struct config *ret_config, struct bytes packed);

#endif
