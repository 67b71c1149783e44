// The entry point of the VA-API driver. Passes each frame to the decoder, video processor or encoder.
#include "driver.h"

// Intel and AMD drivers have no session limit. This is the number of lock files that build.sh creates.
enum { SESSION_LIMIT = 64 };

static VAStatus create_context(VADriverContextP, VAConfigID config_id, int width, int height, int, VASurfaceID *, int,
                               VAContextID *id) {
    const Config config = *(Config *)find_object(config_id);
    if (FFMAX(width, height) > max_size(config)) return VA_STATUS_ERROR_RESOLUTION_NOT_SUPPORTED;
    Encoder *encoder = NULL;
    if (config.entrypoint == VAEntrypointEncSlice && !(encoder = open_encoder(SESSION_LIMIT)))
        return VA_STATUS_ERROR_ALLOCATION_FAILED;
    Context *context = create_object(sizeof(Context), id);
    context->config = config;
    context->encode.encoder = encoder;
    if (config.entrypoint == VAEntrypointVLD) {
        context->decode.decoder = open_decoder(is_hevc(config.profile) ? AV_CODEC_ID_HEVC : AV_CODEC_ID_H264);
        context->decode.fail_at = setting("decode_fail_at", 0);
    }
    return VA_STATUS_SUCCESS;
}

static VAStatus destroy_context(VADriverContextP, VAContextID id) {
    Context *context = find_object(id);
    if (!context) return VA_STATUS_ERROR_INVALID_CONTEXT;
    if (context->encode.encoder) close_encoder(context->encode.encoder);
    if (context->decode.decoder) close_decoder(context->decode.decoder);
    free(context->decode.slices.data);
    destroy_object(id);
    return VA_STATUS_SUCCESS;
}

static VAStatus begin_frame(VADriverContextP, VAContextID id, VASurfaceID surface) {
    Context *context = find_object(id);
    if (!context) return VA_STATUS_ERROR_INVALID_CONTEXT;
    context->surface = find_object(surface);
    context->decode.slices.size = 0;
    return context->surface ? VA_STATUS_SUCCESS : VA_STATUS_ERROR_INVALID_SURFACE;
}

static VAStatus add_buffers(VADriverContextP, VAContextID id, VABufferID *buffers, int count) {
    DRIVER_TIME;
    Context *context = find_object(id);
    for (int i = 0; i < count; i++) {
        const Buffer *buffer = find_object(buffers[i]);
        if (context->encode.encoder) add_encode_buffer(&context->encode, buffer);
        else if (context->decode.decoder) add_decode_buffer(&context->decode, buffer, is_hevc(context->config.profile));
        else if (buffer->type == VAProcPipelineParameterBufferType) return run_processor((void *)buffer->data, context->surface);
    }
    return VA_STATUS_SUCCESS;
}

static VAStatus end_frame(VADriverContextP, VAContextID id) {
    DRIVER_TIME;
    Context *context = find_object(id);
    if (context->encode.encoder) return run_encoder(context);
    return context->decode.decoder ? run_decoder(context) : VA_STATUS_SUCCESS;
}

static VAStatus terminate(VADriverContextP) { return VA_STATUS_SUCCESS; }

static VAStatus unimplemented(void) { return VA_STATUS_ERROR_UNIMPLEMENTED; }

VAStatus __vaDriverInit_1_0(VADriverContextP driver) {
    // GStreamer only accepts drivers whose name it knows.
    driver->str_vendor = "Intel iHD driver (stand-in)";
    driver->max_profiles = driver->max_entrypoints = driver->max_image_formats = driver->max_subpic_formats = 8;
    driver->max_attributes = driver->max_display_attributes = 32;
    struct VADriverVTable *table = driver->vtable;
    // libva requires every function up to this one.
    for (void **entry = (void **)table; entry <= (void **)&table->vaSetDisplayAttributes; entry++) *entry = unimplemented;
    table->vaTerminate = terminate;
    table->vaCreateContext = create_context;
    table->vaDestroyContext = destroy_context;
    table->vaBeginPicture = begin_frame;
    table->vaRenderPicture = add_buffers;
    table->vaEndPicture = end_frame;
    install_capabilities(table);
    install_surfaces(table);
    install_processing(driver->vtable_vpp);
    return VA_STATUS_SUCCESS;
}
