// libnvidia-ml: lists the GPUs, and tells whether they have an encoder.
#include "nvidia.h"

enum { NVML_NOT_SUPPORTED = 3 };

SUCCEEDS(nvmlInit_v2)
SUCCEEDS(nvmlShutdown)

int nvmlDeviceGetCount_v2(unsigned *count) {
    *count = setting("devices", 1);
    return OK;
}

int nvmlDeviceGetHandleByIndex_v2(unsigned index, uintptr_t *device) {
    *device = index;
    return OK;
}

int nvmlDeviceGetMinorNumber(uintptr_t device, unsigned *minor) {
    *minor = device;
    return OK;
}

int nvmlDeviceGetEncoderCapacity(uintptr_t, int, unsigned *percent) {
    *percent = 100;
    return setting("encoder", 1) ? OK : NVML_NOT_SUPPORTED;
}
