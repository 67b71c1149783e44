// libcuda: start-up, devices and contexts.
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "nvidia.h"

// The real cuInit fails if a sandbox denies either of the following two operations.

static bool can_listen(void) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "cuda-uvmfd-standin-%d", gettid());
    int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (listener < 0) return false;
    bool listening = !bind(listener, (struct sockaddr *)&address, sizeof address) && !listen(listener, 1);
    close(listener);
    return listening;
}

static bool can_name_thread(void) {
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/comm", gettid());
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    return file >= 0 && !close(file);
}

int cuInit(unsigned) {
    if (setting("init_error", OK)) return setting("init_error", OK);
    if (setting("socket", 1) && !can_listen()) return OS_CALL_FAILED;
    if (setting("comm", 1) && !can_name_thread()) return OS_CALL_FAILED;
    return setting("devices", 1) ? OK : NO_DEVICE;
}

int cuGetErrorName(int error, const char **name) {
    switch (error) {
    case OK: *name = "CUDA_SUCCESS"; break;
    case INVALID_VALUE: *name = "CUDA_ERROR_INVALID_VALUE"; break;
    case NO_DEVICE: *name = "CUDA_ERROR_NO_DEVICE"; break;
    case OS_CALL_FAILED: *name = "CUDA_ERROR_OPERATING_SYSTEM"; break;
    case NOT_SUPPORTED: *name = "CUDA_ERROR_NOT_SUPPORTED"; break;
    default: *name = "CUDA_ERROR_UNKNOWN";
    }
    return OK;
}

int cuGetErrorString(int error, const char **text) { return cuGetErrorName(error, text); }

int cuDriverGetVersion(int *version) {
    *version = 12020;
    return OK;
}

// The GPU that CUDA_VISIBLE_DEVICES puts at `index`, or -1. The list can only have numbers of one digit.
static int visible_device(int index) {
    const char *list = getenv("CUDA_VISIBLE_DEVICES");
    int device = !list ? index : 2 * index < (int)strlen(list) ? list[2 * index] - '0' : -1;
    return device < setting("devices", 1) ? device : -1;
}

int cuDeviceGetCount(int *count) {
    for (*count = 0; visible_device(*count) >= 0;) ++*count;
    return OK;
}

int cuDeviceGet(int *device, int index) {
    *device = index;
    return visible_device(index) >= 0 ? OK : INVALID_VALUE;
}

int cuDeviceGetName(char *name, int capacity, int device) {
    snprintf(name, capacity, "NVIDIA stand-in %d", device);
    return OK;
}

int cuDeviceCanAccessPeer(int *can_access, int, int) {
    *can_access = 0;
    return OK;
}

int cuDeviceGetAttribute(int *value, int attribute, int) {
    enum { TEXTURE_ALIGNMENT = 14, COMPUTE_CAPABILITY_MAJOR = 75 };
    *value = attribute == TEXTURE_ALIGNMENT ? 32 : attribute == COMPUTE_CAPABILITY_MAJOR ? 8 : 0;
    return OK;
}

int cuCtxCreate_v2(void **context, unsigned, int device) {
    if (visible_device(device) == setting("full_device", -1)) return UNKNOWN_ERROR;
    usleep(1000 * setting("context_ms", 0));
    *context = malloc(1);
    return OK;
}

int cuCtxDestroy_v2(void *context) {
    free(context);
    return OK;
}

// All work is synchronous, so streams and events only need a handle that isn't null.
int cuStreamCreate(void **stream, unsigned) {
    *stream = (void *)1;
    return OK;
}

int cuEventCreate(void **event, unsigned flags) { return cuStreamCreate(event, flags); }

SUCCEEDS(cuCtxPushCurrent_v2)
SUCCEEDS(cuCtxPopCurrent_v2)
SUCCEEDS(cuCtxSynchronize)
SUCCEEDS(cuCtxSetLimit)
SUCCEEDS(cuStreamDestroy)
SUCCEEDS(cuStreamDestroy_v2)
SUCCEEDS(cuStreamSynchronize)
SUCCEEDS(cuEventDestroy_v2)
SUCCEEDS(cuEventRecord)
SUCCEEDS(cuEventSynchronize)
