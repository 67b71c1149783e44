// Decodes H.264 and HEVC from slices and parsed parameters.
#include "driver.h"

void add_decode_buffer(DecodeState *state, const Buffer *buffer, bool hevc) {
    switch (buffer->type) {
    case VAPictureParameterBufferType:
        if (hevc) memcpy(&state->hevc, buffer->data, sizeof state->hevc);
        else memcpy(&state->h264, buffer->data, sizeof state->h264);
        break;
    case VAIQMatrixBufferType:
        if (!hevc) memcpy(&state->h264_matrices, buffer->data, sizeof state->h264_matrices);
        break;
    case VASliceParameterBufferType:
        // The defaults of the PPS aren't passed. A slice either has those values, or overrides them anyway.
        if (!hevc && !state->slices.size) {
            const VASliceParameterBufferH264 *slice = (void *)buffer->data;
            state->references_minus1[0] = slice->num_ref_idx_l0_active_minus1;
            state->references_minus1[1] = slice->num_ref_idx_l1_active_minus1;
        }
        break;
    case VASliceDataBufferType:
        append_bytes(&state->slices, "\0\0\1", 3);
        append_bytes(&state->slices, buffer->data, buffer->size);
        break;
    default: break;
    }
}

VAStatus run_decoder(Context *context) {
    DecodeState *state = &context->decode;
    if (!count_decoded_frame(&state->frames, state->fail_at)) return VA_STATUS_ERROR_DECODING_ERROR;
    Bitstream packet = {0};
    bool has_headers =
        is_hevc(context->config.profile)
            ? write_hevc_headers(&packet, &state->hevc, &state->slices)
            : write_h264_headers(&packet, &state->h264, &state->h264_matrices, state->references_minus1, &state->slices);
    bool decoded = has_headers && decode_slices(state->decoder, &packet, &state->slices);
    free(packet.data);
    if (!decoded) return VA_STATUS_ERROR_DECODING_ERROR;
    Frame source = decoded_frame(state->decoder->current), target = context->surface->frame;
    int width = FFMIN(source.components[0].width, target.components[0].width);
    int height = FFMIN(source.components[0].height, target.components[0].height);
    resample_frame(crop_frame(source, 0, 0, width, height), crop_frame(target, 0, 0, width, height));
    context->surface->is_gpu_output = true;
    return VA_STATUS_SUCCESS;
}
