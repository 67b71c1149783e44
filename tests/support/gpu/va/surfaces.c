// Surfaces, images and buffers. Counts uploads and downloads.
//
// vaDeriveImage is not supported, so every transfer goes through vaPutImage or vaGetImage, where its direction
// is known.
#include "driver.h"

static VAStatus create_buffer(VADriverContextP, VAContextID, VABufferType type, unsigned element_size,
                              unsigned elements, void *data, VABufferID *id) {
    DRIVER_TIME;
    size_t size = (size_t)element_size * elements;
    Buffer *buffer = create_object(sizeof(Buffer), id);
    *buffer = (Buffer){.type = type, .data = malloc(size), .size = size};
    if (data) memcpy(buffer->data, data, size);
    return VA_STATUS_SUCCESS;
}

static VAStatus map_buffer(VADriverContextP, VABufferID id, void **data) {
    Buffer *buffer = find_object(id);
    *data = buffer->type == VAEncCodedBufferType ? (void *)&buffer->segment : buffer->data;
    return VA_STATUS_SUCCESS;
}

static VAStatus destroy_buffer(VADriverContextP, VABufferID id) {
    DRIVER_TIME;
    Buffer *buffer = find_object(id);
    if (!buffer) return VA_STATUS_ERROR_INVALID_BUFFER;
    free(buffer->data);
    destroy_object(id);
    return VA_STATUS_SUCCESS;
}

static Surface *create_surface(VASurfaceID *id, int width, int height, bool is_p010) {
    DRIVER_TIME;
    size_t pitch = ALIGN(width * (is_p010 ? 2 : 1), 64), luma_size = pitch * ALIGN(height, 32);
    Surface *surface = create_object(sizeof(Surface), id);
    uint8_t *data = calloc(luma_size * 3 / 2, 1);
    surface->buffer = (Buffer){.type = VAImageBufferType, .data = data, .size = luma_size * 3 / 2};
    surface->frame = semi_planar_frame(data, data + luma_size, pitch, width, height, is_p010 ? P010_FULL_SCALE : 255);
    return surface;
}

static VAStatus create_surfaces(VADriverContextP, unsigned format, unsigned width, unsigned height, VASurfaceID *ids,
                                unsigned count, VASurfaceAttrib *, unsigned) {
    if (format != VA_RT_FORMAT_YUV420 && format != VA_RT_FORMAT_YUV420_10) return VA_STATUS_ERROR_UNSUPPORTED_RT_FORMAT;
    for (unsigned i = 0; i < count; i++) create_surface(&ids[i], width, height, format == VA_RT_FORMAT_YUV420_10);
    return VA_STATUS_SUCCESS;
}

static VAStatus destroy_surfaces(VADriverContextP driver, VASurfaceID *ids, int count) {
    for (int i = 0; i < count; i++) destroy_buffer(driver, ids[i]);
    return VA_STATUS_SUCCESS;
}

static VAStatus get_surface_status(VADriverContextP, VASurfaceID, VASurfaceStatus *status) {
    *status = VASurfaceReady;
    return VA_STATUS_SUCCESS;
}

static VAStatus list_image_formats(VADriverContextP, VAImageFormat *list, int *count) {
    list[0] = (VAImageFormat){.fourcc = VA_FOURCC_NV12, .byte_order = VA_LSB_FIRST, .bits_per_pixel = 12};
    list[1] = (VAImageFormat){.fourcc = VA_FOURCC_P010, .byte_order = VA_LSB_FIRST, .bits_per_pixel = 24};
    *count = 2;
    return VA_STATUS_SUCCESS;
}

static VAStatus create_image(VADriverContextP, VAImageFormat *format, int width, int height, VAImage *image) {
    if (format->fourcc != VA_FOURCC_NV12 && format->fourcc != VA_FOURCC_P010) return VA_STATUS_ERROR_INVALID_IMAGE_FORMAT;
    VAImageID id;
    const Surface *surface = create_surface(&id, width, height, format->fourcc == VA_FOURCC_P010);
    const Component *luma = &surface->frame.components[0], *chroma = &surface->frame.components[1];
    *image = (VAImage){
        .image_id = id,
        .buf = id,
        .format = *format,
        .width = width,
        .height = height,
        .data_size = surface->buffer.size,
        .num_planes = 2,
        .pitches = {luma->pitch, chroma->pitch},
        .offsets = {0, chroma->data - luma->data},
    };
    return VA_STATUS_SUCCESS;
}

static VAStatus transfer(const Surface *source, Surface *target, Transfers *transfers) {
    DRIVER_TIME;
    if (source->buffer.size != target->buffer.size) return VA_STATUS_ERROR_INVALID_IMAGE;
    memcpy(target->buffer.data, source->buffer.data, source->buffer.size);
    target->is_gpu_output = false;
    if (transfers) {
        const Component *luma = &source->frame.components[0];
        transfers->frames++;
        transfers->bytes += luma->width * luma->step * luma->height * 3 / 2;
    }
    return VA_STATUS_SUCCESS;
}

static VAStatus get_image(VADriverContextP, VASurfaceID id, int, int, unsigned, unsigned, VAImageID image) {
    const Surface *surface = find_object(id);
    // GStreamer also reads a surface before it overwrites it, which is not a download of a frame.
    return transfer(surface, find_object(image), surface->is_gpu_output ? &usage.downloads : NULL);
}

static VAStatus put_image(VADriverContextP, VASurfaceID id, VAImageID image, int, int, unsigned, unsigned, int, int,
                          unsigned, unsigned) {
    return transfer(find_object(image), find_object(id), &usage.uploads);
}

// All work is synchronous, and all memory is always mapped.
static VAStatus succeed(VADriverContextP, VAGenericID) { return VA_STATUS_SUCCESS; }

void install_surfaces(struct VADriverVTable *table) {
    table->vaCreateBuffer = create_buffer;
    table->vaMapBuffer = map_buffer;
    table->vaUnmapBuffer = succeed;
    table->vaDestroyBuffer = destroy_buffer;
    table->vaCreateSurfaces2 = create_surfaces;
    table->vaDestroySurfaces = destroy_surfaces;
    table->vaSyncSurface = succeed;
    table->vaQuerySurfaceStatus = get_surface_status;
    table->vaQueryImageFormats = list_image_formats;
    table->vaCreateImage = create_image;
    table->vaDestroyImage = destroy_buffer;
    table->vaGetImage = get_image;
    table->vaPutImage = put_image;
}
