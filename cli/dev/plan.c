#include "cli/dev/plan.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/kernel/next_kernel.h"
#include "cli/kernel/table_changes.h"
#include "common/election/election.h"
#include "common/file.h"
#include "common/http/http.h"

#define LOOPBACK "127.0.0.1"

/* As `dsn committee new` assigns them. */
enum node_port { PORT_PRIMARY, PORT_EXPORT, PORT_TRANSACTIONS, PORT_WORKER, PORT_HTTP, NODE_PORTS };

#define AT(field) offsetof(struct plan, field)
static const struct config_field fields[] = {
    {"data_dir", CONFIG_STRING, AT(data_dir), "dsn-dev", 0, 0, NULL,
     "directory for keys, data and logs; created if missing, else resumed", 'd'},
    {"kernel", CONFIG_STRING, AT(kernel), "", 0, 0, NULL,
     "your unpacked kernel.wasm, which gets all transactions again at each start and whenever the "
     "file changes; one that is not DSN's is wrapped; empty: the built-in kernel",
     'k'},
    {"funded", CONFIG_BOOL, AT(is_funded), "false", 0, 0, NULL,
     "start with three tz1 and three Ethereum accounts, if the application takes them; each gets "
     "1000 tez "
     "by a deposit",
     0},
    {"upgrade_to", CONFIG_STRING, AT(upgrade_to), "", 0, 0, NULL,
     "new kernel.wasm to which a copy of the network upgrades from --kernel", 0},
    WITHOUT_UNDO_FIELD(struct plan),
    {"parameters", CONFIG_STRING, AT(parameters), "", 0, 0, NULL,
     "parameters for the application in --kernel, in hex, at most 63 bytes", 0},
    {"governance", CONFIG_STRING, AT(governance), "", 0, 0, NULL,
     "KT1 address that may announce kernels and replace the committee; empty: none", 0},
    {"bridge_timeout", CONFIG_U32, AT(bridge_timeout), "7200", 1, 25200, NULL,
     "as for dsn kernel pack, in L1 levels; a replacement of the committee waits twice as long", 0},
    {"kernel_state", CONFIG_LIST, AT(kernel_state), "", 0, 0, NULL,
     "storage paths of a --kernel that links libdsn_kernel.a, the library's prefix first", 0},
    {"setup", CONFIG_STRING, AT(setup), "", 0, 0, NULL,
     "first values of a --kernel that is not DSN's, in a setup file of smart-rollup-installer", 0},
    {"preimages", CONFIG_STRING, AT(preimages), "", 0, 0, NULL,
     "directory of the pages that such a kernel or its --setup reveals, named by their hash in "
     "hex; empty: "
     "preimages in --data-dir",
     0},
    WRAP_FLAGS_FIELDS(AT(wrapping), "for such a kernel: "),
    {"nodes", CONFIG_U32, AT(nodes), "0", 0, WORKSPACE_NODES_MAX, NULL,
     "number of members; 0: as many as the directory has, or four in a new one", 'n'},
    {"namespace", CONFIG_U32, AT(namespace), "0", 0, NAMESPACES_MAX - 1, NULL,
     "namespace of the rollup and the observer; the committee adds it by a handover if needed", 0},
    {"seats", CONFIG_U32, AT(seats), "0", 0, TERMS_SEATS_MAX, NULL,
     "opens an election for so many more members, with simulated bonds; fewer than half of "
     "--nodes, unless --kernel is wrapped; 0: as in the directory",
     0},
    {"period", CONFIG_DURATION, AT(period), "0s", 0, 86400000000, NULL,
     "time in which that election changes at most one seat; 0: as in the directory, or 20s", 0},
    {"block_time", CONFIG_DURATION, AT(block_time), "1s", 10000, 60000000, NULL,
     "time between the blocks of the simulated L1", 0},
    {"timeout", CONFIG_DURATION, AT(timeout), "5m", 1000, 86400000000, NULL,
     "give up if the network is not ready after this time", 0},
    {"port_base", CONFIG_U32, AT(port_base), "64000", 1, 64535, NULL,
     "port of the printed URL; the observer also uses the next one, and node N uses base + 10 N + "
     "0 .. 4",
     0},
    {"sequencer_port", CONFIG_U32, AT(sequencer_port), "8080", 1, 65535, NULL,
     "port of the sequencer's own API", 0},
    {"rollup_port", CONFIG_U32, AT(rollup_port), "8932", 1, 65535, NULL,
     "port of the local rollup node", 0},
    {"http_addr", CONFIG_STRING, AT(http_addr), LOOPBACK, 0, 0, NULL,
     "address that the observer's and the sequencer's HTTP APIs listen on", 0},
    {"allow_any_host", CONFIG_BOOL, AT(allow_any_host), "false", 0, 0, NULL, HTTP_ANY_HOST_HELP, 0},
};

const struct config_program plan_program = {
    .name = "dsn dev",
    .about =
        "Runs a development network on this machine: a committee, a local rollup node, a "
        "sequencer and an observer. Prints the URL of its web page and API when it is ready, "
        "then a line for each outcome, and runs until Ctrl-C. See also dsn advance and dsn rewind.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

enum kernel_kind { KERNEL_OTHER, KERNEL_OF_APPLICATION, KERNEL_BARE, KERNEL_WRAPPED };

static enum kernel_kind find_kind(const struct plan *plan)
{
    struct error_line ignored; /* the sequencer reports it */
    uint8_t *data;
    size_t len;

    if (plan->kernel_state.count > 0 || kernel_file_read(&data, &len, plan->kernel, &ignored) != OK)
        return KERNEL_OTHER;
    const struct bytes wasm = {data, len};
    const enum kernel_kind kind = pack_is_wrapped(wasm)                  ? KERNEL_WRAPPED
                                  : pack_is_foreign(wasm)                ? KERNEL_BARE
                                  : kernel_has(wasm, KERNEL_APPLICATION) ? KERNEL_OF_APPLICATION
                                                                         : KERNEL_OTHER;
    free(data);
    return kind;
}

/* A flag with its default value counts too, because a wrapped kernel may have another. */
static const char *find_wrapping_flag(const struct plan *plan, char *const *argv)
{
    static const char *const flags[] = {"--level", "--steps"};

    for (; *argv != NULL; argv++)
        for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
            if (strncmp(*argv, flags[i], strlen(flags[i])) == 0) return flags[i];
    return plan->setup[0] != '\0' ? "--setup" : wrap_flags_changed(&plan->wrapping);
}

static enum status check_wrapping(const struct plan *plan,
                                  char *const *argv,
                                  struct error_line *error)
{
    const char *flag = find_wrapping_flag(plan, argv);

    if (flag == NULL) return OK;
    if (plan->kernel[0] == '\0')
        return error_line_set(error, ERR_CONFIG, "%s: only with --kernel", flag);
    const enum kernel_kind kind = find_kind(plan);

    if (kind == KERNEL_BARE) return OK;
    return error_line_set(error, ERR_CONFIG, "%s: %s", flag,
                          kind == KERNEL_WRAPPED
                              ? "--kernel is wrapped already; give the bare kernel, or pass this "
                                "flag to dsn kernel wrap"
                              : "only for a --kernel that is not DSN's, which dsn dev wraps");
}

enum status plan_check_flags(const struct plan *plan, char *const *argv, struct error_line *error)
{
    if (plan->kernel[0] != '\0' && access(plan->kernel, R_OK) != 0)
        return error_line_set(error, ERR_CONFIG, "--kernel: %s: %s", plan->kernel, strerror(errno));
    if (plan->kernel[0] == '\0' && (plan->parameters[0] != '\0' || plan->kernel_state.count > 0))
        return error_line_set(error, ERR_CONFIG, "%s: only with --kernel",
                              plan->parameters[0] != '\0' ? "--parameters" : "--kernel-state");
    if (check_wrapping(plan, argv, error) != OK) return ERR_CONFIG;
    if (plan->kernel[0] == '\0' && plan->preimages[0] != '\0')
        return error_line_set(error, ERR_CONFIG, "--preimages: only with --kernel");
    if (plan->upgrade_to[0] == '\0' && plan->without_undo)
        return error_line_set(error, ERR_CONFIG, WITHOUT_UNDO_FLAG ": only with --upgrade-to");
    if (plan->upgrade_to[0] == '\0') return OK;
    if (plan->governance[0] != '\0')
        return error_line_set(error, ERR_CONFIG, "--upgrade-to: not with --governance");
    if (access(plan->upgrade_to, R_OK) != 0)
        return error_line_set(error, ERR_CONFIG, "--upgrade-to: %s: %s", plan->upgrade_to,
                              strerror(errno));
    if (plan->kernel[0] == '\0' || plan->kernel_state.count > 0 || plan_has_guest(plan))
        return error_line_set(
            error, ERR_CONFIG,
            "--upgrade-to: expected the old kernel of an application in --kernel");
    return OK;
}

bool plan_has_guest(const struct plan *plan)
{
    const enum kernel_kind kind = find_kind(plan);

    return kind == KERNEL_BARE || kind == KERNEL_WRAPPED;
}

bool plan_has_application(const struct plan *plan)
{
    return find_kind(plan) == KERNEL_OF_APPLICATION;
}

static uint32_t node_port(const struct plan *plan, uint32_t node, enum node_port port)
{
    return plan->port_base + 10 * node + port;
}

static struct address make_address(const char *host, uint32_t port)
{
    struct address address = {.port = (uint16_t)port};

    (void)address_of_host(&address, host, address.port); /* if it is too long, listening fails */
    return address;
}

/* Where a client on this machine reaches a server that listens on --http-addr. */
static struct address client_address(const struct plan *plan, uint32_t port)
{
    const struct address address = make_address(plan->http_addr, port);
    const bool is_any = strcmp(address.host, "0.0.0.0") == 0 || strcmp(address.host, "::") == 0;

    return is_any ? make_address(LOOPBACK, port) : address;
}

/* True if Linux also gives this port to outgoing connections. Each keeps it for a minute after its end. */
static bool is_ephemeral(unsigned long ret_range[2], uint32_t port)
{
    char text[32] = "", *rest;
    size_t len;

    if (!file_read(text, &len, sizeof text - 1, "/proc/sys/net/ipv4/ip_local_port_range"))
        return false;
    ret_range[0] = strtoul(text, &rest, 10);
    ret_range[1] = strtoul(rest, NULL, 10);
    return port >= ret_range[0] && port <= ret_range[1];
}

/* `fixed_in` is the directory that does not let `flag` change, or NULL. */
static enum status advise(const char *reason,
                          const char *flag,
                          uint32_t port,
                          const char *fixed_in,
                          struct error_line *error)
{
    const char *wait = "";
    char outside[64] = "";
    unsigned long range[2];

    if (strstr(reason, strerror(EADDRINUSE)) != NULL && is_ephemeral(range, port)) {
        wait = "an outgoing connection may have this port, so try again in a minute, or ";
        (void)snprintf(outside, sizeof outside, " outside %lu to %lu", range[0], range[1]);
    }
    if (fixed_in == NULL)
        return error_line_set(error, ERR_IO, "%s; %schoose another %s%s", reason, wait, flag,
                              outside);
    return error_line_set(
        error, ERR_IO,
        "%s; %sstop the program that has it; %s cannot change, because a handover "
        "in %s names the ports",
        reason, wait, flag, fixed_in);
}

enum status plan_check_ports(const struct plan *plan,
                             const struct workspace *workspace,
                             struct error_line *error)
{
    const uint32_t nodes = workspace->nodes;
    struct listener {
        const char *flag;
        const char *host;
        uint32_t port;
        int fd;
    } listeners[5 + NODE_PORTS * WORKSPACE_NODES_MAX] = {
        {"--http-addr", plan->http_addr, 0, -1},
        {"--port-base", plan->http_addr, plan->port_base, -1},
        {"--port-base", LOOPBACK, plan->port_base + 1, -1},
        {"--sequencer-port", plan->http_addr, plan->sequencer_port, -1},
        {"--rollup-port", LOOPBACK, plan->rollup_port, -1},
    };
    size_t count = 5;
    bool is_fixed;
    enum status status = workspace_check_port_base(&is_fixed, workspace, plan->port_base, error);

    CHECK(nodes <= WORKSPACE_NODES_MAX);
    for (uint32_t node = 1; node <= nodes; node++)
        for (enum node_port port = 0; port < NODE_PORTS; port++)
            listeners[count++] =
                (struct listener){"--port-base", LOOPBACK, node_port(plan, node, port), -1};
    /* All are open at once, so that two flags with the same port are noticed too. */
    for (size_t i = 0; status == OK && i < count; i++) {
        const struct address address = make_address(listeners[i].host, listeners[i].port);
        struct error_line reason;

        if (address_listen(&listeners[i].fd, &address, &reason) != OK)
            status = advise(
                reason.text, listeners[i].flag, listeners[i].port,
                is_fixed && strcmp(listeners[i].flag, "--port-base") == 0 ? workspace->path : NULL,
                error);
    }
    for (size_t i = 0; i < count; i++)
        if (listeners[i].fd >= 0) (void)close(listeners[i].fd);
    return status;
}

void plan_committee(struct child *ret, const struct plan *plan, const struct workspace *workspace)
{
    child_init(ret, "committee", "cli/dsn", workspace->path);
    child_add(ret, "committee");
    child_add(ret, "new");
    child_add(ret, "--dir=%s", workspace->path);
    child_add(ret, "--nodes=%u", workspace->nodes);
    child_add(ret, "--port-base=%u", plan->port_base);
}

void plan_motion(struct child *ret,
                 const struct plan *plan,
                 const struct workspace *workspace,
                 uint32_t step,
                 const struct plan_upgrade *upgrade)
{
    child_init(ret, "committee", "cli/dsn", workspace->path);
    child_add(ret, "committee");
    if (step == 0 && upgrade != NULL) {
        child_add(ret, "next");
        child_add(ret, "--rollup=%s", upgrade->rollup);
        child_add(ret, "--kernel=%s", upgrade->root);
    } else if (step == 0) {
        child_add(ret, "next");
        child_add(ret, "--namespaces=%u", plan->namespace + 1);
        if (plan->seats > 0) child_add(ret, PLAN_QUOTAS_FLAG);
    } else if (step <= workspace->nodes) {
        child_add(ret, "sign");
        child_add(ret, "--offline-key=%s/node-%u/offline-key", workspace->path, step);
    } else {
        child_add(ret, "submit");
        child_add(ret, "--wait=%" PRIu64 "us", plan->timeout);
        child_add(ret, "--force"); /* the same nodes continue, and all of them are ready */
        if (upgrade != NULL)
            child_add(ret, "--rollup-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    }
    child_add(ret, "--committee=%s", workspace->committee_path);
    child_add(ret, "%s%s/motion", step == 0 ? "--output=" : "", workspace->path);
}

void plan_announcement(struct child *ret,
                       const struct plan *plan,
                       const struct workspace *workspace,
                       uint32_t step,
                       const char *rollup)
{
    child_init(ret, "upgrade", "cli/dsn", workspace->path);
    child_add(ret, "upgrade");
    if (step == 0) {
        child_add(ret, "propose");
        child_add(ret, "--rollup=%s", rollup);
        child_add(ret, "--number=1");
        child_add(ret, "--until=%d", INT32_MAX);
    } else if (step <= workspace->nodes) {
        child_add(ret, "sign");
        child_add(ret, "--key=%s/node-%u/key", workspace->path, step);
    } else {
        child_add(ret, "post");
        child_add(ret, "--rollup-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    }
    if (step > 0) child_add(ret, "--committee=%s", workspace->committee_path);
    child_add(ret, "--kernel=%s", plan->upgrade_to);
    child_add(ret, "%s%s/upgrade.json", step == 0 ? "--output=" : "", workspace->path);
}

void plan_trial(struct child *ret, const struct plan *plan, const struct workspace *workspace)
{
    child_init(ret, "trial", "cli/dsn", workspace->path);
    ret->shows_output = true;
    child_add(ret, "upgrade");
    child_add(ret, "rehearse");
    child_add(ret, "--kernel=%s", plan->upgrade_to);
    child_add(ret, "--rollup-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    child_add(ret, "--allow-fewer-rows=" TABLE_CHANGES_ANY);
}

void plan_urls(char ret_rollup_node[ADDRESS_TEXT_BYTES_MAX],
               char ret_sequencer[ADDRESS_TEXT_BYTES_MAX],
               const struct plan *plan)
{
    const struct address node = make_address(LOOPBACK, plan->rollup_port);
    const struct address sequencer = client_address(plan, plan->sequencer_port);

    address_format(ret_rollup_node, &node);
    address_format(ret_sequencer, &sequencer);
}

/* Each namespace has its own data directories. */
static void name_directory(char *ret,
                           size_t capacity,
                           const struct plan *plan,
                           const struct workspace *workspace,
                           const char *folder)
{
    if (plan->namespace == 0)
        (void)snprintf(ret, capacity, "%s/%s", workspace->path, folder);
    else
        (void)snprintf(ret, capacity, "%s/%s-%u", workspace->path, folder, plan->namespace);
}

static const char *sequencer_folder(const struct plan *plan)
{
    return plan->kernel[0] != '\0' ? PLAN_OWN_SEQUENCER_FOLDER : PLAN_SEQUENCER_FOLDER;
}

void plan_sequencer_directory(char *ret,
                              size_t capacity,
                              const struct plan *plan,
                              const struct workspace *workspace)
{
    name_directory(ret, capacity, plan, workspace, sequencer_folder(plan));
}

static void add_namespace_flags(struct child *child,
                                const struct plan *plan,
                                const struct workspace *workspace,
                                const char *folder)
{
    char directory[PATH_MAX];

    name_directory(directory, sizeof directory, plan, workspace, folder);
    child_add(child, "--data-dir=%s", directory);
    if (plan->namespace > 0) child_add(child, "--namespace=%u", plan->namespace);
}

struct address plan_node(struct child *ret,
                         const struct plan *plan,
                         const struct workspace *workspace,
                         uint32_t node)
{
    char name[sizeof ret->name], data[PATH_MAX];

    (void)snprintf(name, sizeof name, "node-%u", node);
    (void)snprintf(data, sizeof data, "%s/%s/data", workspace->path, name);
    child_init(ret, name, "consensus/node/dsn-node", workspace->path);
    child_add(ret, "--committee=%s", workspace->committee_path);
    child_add(ret, "--key=%s/%s/key", workspace->path, name);
    child_add(ret, "--network-key=%s/%s/network-key", workspace->path, name);
    child_add(ret, "--data-dir=%s", data);
    if (plan->namespace > 0)
        child_add(ret, "--namespace-rollups=%u=http://" LOOPBACK ":%u", plan->namespace,
                  plan->rollup_port);
    else
        child_add(ret, "--bridge-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    if (plan->kernel_state.count > 0)
        child_add(ret, "--bridge-log=%s/log", plan->kernel_state.items[0]);
    if (plan->allow_any_host) child_add(ret, "--allow-any-host");
    if (plan->seats > 0) child_add(ret, "--l1-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    if (workspace->has_no_stores)
        child_add(ret, "--init");
    else if (access(data, F_OK) != 0)
        child_add(ret, "--rejoin");
    return make_address(LOOPBACK, node_port(plan, node, PORT_HTTP));
}

struct address plan_sequencer(struct child *ret,
                              const struct plan *plan,
                              const struct workspace *workspace)
{
    child_init(ret, "sequencer", "sequencer/dsn-sequencer", workspace->path);
    child_add(ret, "--committee=%s", workspace->committee_path);
    add_namespace_flags(ret, plan, workspace, sequencer_folder(plan));
    child_add(ret, "--export-url=http://" LOOPBACK ":%u", node_port(plan, 1, PORT_EXPORT));
    child_add(ret, "--transactions-url=http://" LOOPBACK ":%u",
              node_port(plan, 1, PORT_TRANSACTIONS));
    child_add(ret, "--rpc-addr=%s", plan->http_addr);
    child_add(ret, "--rpc-port=%u", plan->sequencer_port);
    if (plan->allow_any_host) child_add(ret, "--allow-any-host");
    child_add(ret, "--mock-rollup");
    child_add(ret, "--daily-fee-budget=0");
    child_add(ret, "--mock-rollup-port=%u", plan->rollup_port);
    child_add(ret, "--block-time=%" PRIu64 "us", plan->block_time);
    child_add(ret, "--kernel=%s", plan->kernel);
    child_add(ret, "--parameters=%s", plan->parameters);
    if (plan->upgrade_to[0] != '\0') child_add(ret, "--next-kernel=%s", plan->upgrade_to);
    if (plan->governance[0] != '\0') child_add(ret, "--governance=%s", plan->governance);
    child_add(ret, "--mock-bridge-timeout=%u", plan->bridge_timeout);
    if (plan->setup[0] != '\0') child_add(ret, "--setup=%s", plan->setup);
    child_add(ret, "--mock-level=%s", wrap_levels[plan->wrapping.level]);
    child_add(ret, "--mock-steps=%" PRIu64, plan->wrapping.steps);
    if (plan->preimages[0] != '\0')
        child_add(ret, "--preimages=%s", plan->preimages);
    else if (plan_has_guest(plan))
        child_add(ret, "--preimages=%s/preimages", workspace->path);
    for (size_t i = 0; i < plan->kernel_state.count; i++)
        child_add(ret, "--kernel-state=%s", plan->kernel_state.items[i]);
    return client_address(plan, plan->sequencer_port);
}

struct address plan_observer(struct child *ret,
                             const struct plan *plan,
                             const struct workspace *workspace)
{
    const struct address sequencer = client_address(plan, plan->sequencer_port);
    char text[ADDRESS_TEXT_BYTES_MAX];

    address_format(text, &sequencer);
    child_init(ret, "observer", "observer/dsn-observer", workspace->path);
    child_add(ret, "--committee=%s", workspace->committee_path);
    add_namespace_flags(ret, plan, workspace, "observer");
    child_add(ret, "--http-addr=%s", plan->http_addr);
    child_add(ret, "--http-port=%u", plan->port_base);
    if (plan->allow_any_host) child_add(ret, "--allow-any-host");
    child_add(ret, "--export-listen=" LOOPBACK ":%u", plan->port_base + 1);
    child_add(ret, "--sequencer-url=http://%s", text);
    child_add(ret, "--public-rollup-node-url=http://" LOOPBACK ":%u", plan->rollup_port);
    return client_address(plan, plan->port_base);
}
