/* Lets a native test name the application's line when a function of the SDK fails the callback.
 *
 * application.mk puts the folder sdk first on the include path of a test. Each header there includes the SDK's header of the same
 * name, and then replaces functions with macros. No kernel sees them. */
#ifndef TESTS_APPLICATION_CHECKED_PLACE_H
#define TESTS_APPLICATION_CHECKED_PLACE_H

struct dsn_test_place {
    const char *file; /* NULL: none */
    int line;
};

/* Makes this the current place, unless it is in a header of the SDK. Returns the previous one. */
struct dsn_test_place dsn_test_enter(const char *file, int line);
void dsn_test_leave(const struct dsn_test_place *previous);
struct dsn_test_place dsn_test_here(void);

/* The place to report for a failure at this line. A failure leaves all places. */
struct dsn_test_place dsn_test_blame(const char *file, int line);

#define DSN_TEST_AT(...)                                                                           \
    __extension__({                                                                                \
        const struct dsn_test_place dsn_previous                                                   \
            __attribute__((cleanup(dsn_test_leave), unused)) = dsn_test_enter(__FILE__, __LINE__); \
        __VA_ARGS__;                                                                               \
    })

#endif
