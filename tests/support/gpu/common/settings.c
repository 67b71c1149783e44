// Reads standin.conf. Settings are in a file because workers don't inherit the environment.
#include <dlfcn.h>
#include <fcntl.h>

#include "standin.h"

int open_driver_file(const char *name) {
    Dl_info library;
    char path[4096];
    dladdr((void *)open_driver_file, &library);
    int folder_length = strrchr(library.dli_fname, '/') - library.dli_fname;
    snprintf(path, sizeof path, "%.*s/%s", folder_length, library.dli_fname, name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

int setting(const char *name, int fallback) {
    char text[4096] = "\n", key[64];
    int file = open_driver_file("standin.conf");
    if (file < 0) return fallback;
    ssize_t length = read(file, text + 1, sizeof text - 2);
    close(file);
    snprintf(key, sizeof key, "\n%s=", name);
    const char *line = length > 0 ? strstr(text, key) : NULL;
    return line ? atoi(line + strlen(key)) : fallback;
}
