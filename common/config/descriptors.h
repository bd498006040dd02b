/* Standard input, output and error of a program that was started without them. */
#ifndef COMMON_CONFIG_DESCRIPTORS_H
#define COMMON_CONFIG_DESCRIPTORS_H

/* Opens /dev/null on each closed one. Otherwise a data file would get its number, and with it the program's output or log.
 * Reading a closed standard input still fails. */
void descriptors_reserve_standard(void);

#endif
