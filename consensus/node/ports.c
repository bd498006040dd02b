#include "consensus/node/ports.h"

struct client_port {
    const char *name;
    const struct address *listen;    /* by its flag; host "": the next one */
    const struct address *published; /* in the committee file */
    bool has_admission;
    bool *is_open;
    bool is_for_submissions;
};

static const struct address *bound_address(const struct client_port *port)
{
    return port->listen->host[0] != '\0' ? port->listen : port->published;
}

/* A port on loopback with a public address in the committee file is behind a separate proxy, which may end TLS. */
static enum status check_port(const struct client_port *port,
                              bool has_tokens,
                              bool has_tls,
                              struct error_line *error)
{
    const bool is_bound_outside = !address_is_loopback(bound_address(port));
    const bool is_reachable = is_bound_outside || !address_is_loopback(port->published);
    char address[ADDRESS_TEXT_BYTES_MAX];

    /* --open-ports would also end the check of the tokens that this node was given. */
    if (*port->is_open && port->is_for_submissions && is_bound_outside && has_tokens && !has_tls)
        return error_line_set(error, ERR_CONFIG,
                              "--open-ports transactions: anybody could submit, despite "
                              "--accepted-tokens. To keep the tokens, add TLS with --admitted or "
                              "--tls-certificate. To open the port, remove them");
    if (*port->is_open || !is_reachable || (port->has_admission && (has_tls || !is_bound_outside)))
        return OK;
    address_format(address, is_bound_outside ? bound_address(port) : port->published);
    return error_line_set(
        error, ERR_CONFIG,
        "the %s port %s is not on loopback, and has no %s. Admit your clients "
        "with dsn committee admit, pass that file as --admitted, and give them "
        "--client-key.%s Or let anybody use the port with --open-ports %s",
        port->name, address, port->has_admission ? "TLS" : "access control",
        is_bound_outside ? "" : " Also stop your own proxy, and drop the --*-listen flags.",
        port->name);
}

enum status ports_protect(struct api_options *api,
                          const struct settings *settings,
                          const struct authority_entry *self,
                          struct error_line *error)
{
    const bool admits_keys = settings->admitted[0] != '\0';
    const bool has_tokens = admits_keys || settings->token_file[0] != '\0';
    const bool has_tls = admits_keys || settings->tls_certificate[0] != '\0';
    const struct client_port ports[] = {
        {"transactions", &settings->transactions_listen, &self->transactions,
         has_tokens || settings->allow_file[0] != '\0', &api->opens_transactions, true},
        {"export", &settings->export_listen, &self->exporter, has_tokens, &api->opens_export,
         false},
    };
    const struct client_port *const end = ports + sizeof ports / sizeof ports[0];
    bool needs_proxy = admits_keys;

    for (size_t i = 0; i < settings->open_ports.count; i++) {
        const struct client_port *port = ports;

        while (port < end && strcmp(port->name, settings->open_ports.items[i]) != 0)
            port++;
        if (port == end)
            return error_line_set(error, ERR_CONFIG,
                                  "--open-ports: %s: expected export or transactions",
                                  settings->open_ports.items[i]);
        *port->is_open = true;
    }
    for (const struct client_port *port = ports; port < end; port++) {
        if (check_port(port, has_tokens, has_tls, error) != OK) return ERR_CONFIG;
        needs_proxy |= !address_is_loopback(bound_address(port));
    }
    api->has_proxy = config_switch_or(settings->grpc_proxy, needs_proxy);
    return api->has_proxy ? api_check_proxy(error) : OK;
}

bool ports_are_local(const struct settings *settings, const struct authority_entry *self)
{
    const struct address *listen = &settings->transactions_listen;

    return address_is_loopback(&self->transactions) &&
           (listen->host[0] == '\0' || address_is_loopback(listen));
}
