#include "common/config/descriptors.h"

#include <fcntl.h>
#include <unistd.h>

void descriptors_reserve_standard(void)
{
    /* open takes the lowest free number. */
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0) (void)open("/dev/null", O_WRONLY);
}
