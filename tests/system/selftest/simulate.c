/* simulate DIRECTORY PROGRAM ARGUMENT...: runs DIRECTORY/PROGRAM.so on one host, in which /tmp is an
 * empty directory, and passes on its output and its exit code. */
#include <stdio.h>

#include "tests/system/disk/disk.h"

static void run(void *arguments)
{
    struct sim_host *host = sim_host_create("host", "10.0.0.1", 1u << 30);

    sim_disk_make_directory(host, "/tmp");
    struct sim_process *process = sim_spawn(host, arguments);
    const int status = sim_process_wait(process, SIM_NEVER);
    fputs(sim_process_output(process), stdout);
    fputs(sim_process_log(process), stderr);
    sim_exit(status);
}

int main(int argc, char **argv)
{
    CHECK(argc > 2);
    sim_load_programs(argv[1]);
    sim_init(1);
    sim_run(run, argv + 2);
}
