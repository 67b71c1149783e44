// libcuda: allocates and copies device memory, which is ordinary memory, and counts uploads and downloads.
#include <pthread.h>
#include <search.h>

#include "nvidia.h"

// The start addresses of all allocations. GStreamer copies a frame plane by plane, and the first plane is at
// the start of an allocation, so these addresses distinguish frames from planes.
static void *allocations;
static pthread_mutex_t allocations_lock = PTHREAD_MUTEX_INITIALIZER;

static int compare_addresses(const void *left, const void *right) { return (left > right) - (left < right); }

int cuMemAlloc_v2(void **memory, size_t size) {
    // GStreamer declares the size as a 32-bit integer, so the upper half is undefined.
    if (posix_memalign(memory, 512, (uint32_t)size)) return INVALID_VALUE;
    pthread_mutex_lock(&allocations_lock);
    tsearch(*memory, &allocations, compare_addresses);
    pthread_mutex_unlock(&allocations_lock);
    return OK;
}

int cuMemFree_v2(void *memory) {
    DRIVER_TIME;
    pthread_mutex_lock(&allocations_lock);
    tdelete(memory, &allocations, compare_addresses);
    pthread_mutex_unlock(&allocations_lock);
    free(memory);
    return OK;
}

int cuMemAllocHost_v2(void **memory, size_t size) { return cuMemAlloc_v2(memory, size); }

int cuMemFreeHost(void *memory) { return cuMemFree_v2(memory); }

int cuMemAllocPitch_v2(void **memory, size_t *pitch, size_t width, size_t height, unsigned) {
    *pitch = ALIGN(width, 512);
    return cuMemAlloc_v2(memory, *pitch * height);
}

static void count_transfer(Transfers *transfers, const void *device_address, size_t size) {
    pthread_mutex_lock(&allocations_lock);
    if (tfind(device_address, &allocations, compare_addresses)) transfers->frames++;
    pthread_mutex_unlock(&allocations_lock);
    transfers->bytes += size;
}

int cuMemcpy2D_v2(const CUDA_MEMCPY2D *copy) {
    DRIVER_TIME;
    bool from_host = copy->srcMemoryType == CU_MEMORYTYPE_HOST, to_host = copy->dstMemoryType == CU_MEMORYTYPE_HOST;
    const char *source = from_host ? copy->srcHost : (void *)copy->srcDevice;
    char *target = to_host ? copy->dstHost : (void *)copy->dstDevice;
    for (size_t row = 0; row < copy->Height; row++)
        memcpy(target + (copy->dstY + row) * copy->dstPitch + copy->dstXInBytes,
               source + (copy->srcY + row) * copy->srcPitch + copy->srcXInBytes, copy->WidthInBytes);
    if (from_host && !to_host) count_transfer(&usage.uploads, target, copy->WidthInBytes * copy->Height);
    if (to_host && !from_host) count_transfer(&usage.downloads, source, copy->WidthInBytes * copy->Height);
    return OK;
}

int cuMemcpy2DAsync_v2(const CUDA_MEMCPY2D *copy, void *) { return cuMemcpy2D_v2(copy); }
