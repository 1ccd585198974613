// A preloaded library that imitates a file server which does not answer. While PATH.hangs exists, each call for PATH,
// or for a file below it, waits.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void wait_for(const char *path) {
    int saved = errno;
    char marker[4200];
    for (int end = path ? strlen(path) : 0; end > 0; end--) {
        if (path[end] != '/' && path[end] != 0) continue;
        snprintf(marker, sizeof marker, "%.*s.hangs", end, path);
        while (access(marker, F_OK) == 0) usleep(50000);
    }
    errno = saved;
}

static const char *path_of(int descriptor, char path[4096]) {
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    return readlink(link, path, 4095) > 0 && path[0] == '/' ? path : NULL;
}

#define DELAYED(type, name, path, parameters, arguments) \
    type name parameters {                               \
        static type(*real) parameters;                   \
        if (!real) real = dlsym(RTLD_NEXT, #name);       \
        wait_for(path);                                  \
        return real arguments;                           \
    }

DELAYED(int, open64, path, (const char *path, int flags, int mode), (path, flags, mode))
DELAYED(int, stat64, path, (const char *path, void *found), (path, found))
DELAYED(int, statx, path, (int at, const char *path, int flags, unsigned mask, void *found), (at, path, flags, mask, found))
DELAYED(int, mkdir, path, (const char *path, unsigned mode), (path, mode))
DELAYED(void *, opendir, path, (const char *path), (path))
DELAYED(ssize_t, write, path_of(to, (char[4096]){0}), (int to, const void *bytes, size_t count), (to, bytes, count))
