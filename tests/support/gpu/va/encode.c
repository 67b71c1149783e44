// Encodes H.264 with exactly the frame types (IDR, I or P) and the number of references that the caller chose.
#include "driver.h"

enum { SLICE_I = 2 };

void add_encode_buffer(EncodeState *state, const Buffer *buffer) {
    switch (buffer->type) {
    case VAEncSequenceParameterBufferType: memcpy(&state->sequence, buffer->data, sizeof state->sequence); break;
    case VAEncPictureParameterBufferType: memcpy(&state->frame, buffer->data, sizeof state->frame); break;
    case VAEncSliceParameterBufferType: memcpy(&state->slice, buffer->data, sizeof state->slice); break;
    default: break;
    }
}

// VA-API's sequence parameters have no colour description.
static bool configure(const Context *context) {
    const EncodeState *state = &context->encode;
    const VAEncSequenceParameterBufferH264 *sequence = &state->sequence;
    EncoderConfig config = {
        .width = sequence->picture_width_in_mbs * 16 - 2 * sequence->frame_crop_right_offset,
        .height = sequence->picture_height_in_mbs * 16 - 2 * sequence->frame_crop_bottom_offset,
        .fps_numerator = sequence->time_scale,
        .fps_denominator = 2 * sequence->num_units_in_tick,
        .reference_frames = sequence->max_num_ref_frames,
        .bit_rate = sequence->bits_per_second,
        .max_bit_rate = sequence->bits_per_second,
        .qp = state->frame.pic_init_qp,
        .cabac = state->frame.pic_fields.bits.entropy_coding_mode_flag,
        .high_profile = context->config.profile == VAProfileH264High,
        .sar_width = sequence->sar_width,
        .sar_height = sequence->sar_height,
    };
    return configure_encoder(state->encoder, &config);
}

VAStatus run_encoder(Context *context) {
    EncodeState *state = &context->encode;
    if (!state->is_configured && !configure(context)) return VA_STATUS_ERROR_ENCODING_ERROR;
    state->is_configured = true;
    FrameType type = state->slice.slice_type % 5 == SLICE_I ? FRAME_I : FRAME_P;
    if (state->frame.pic_fields.bits.idr_pic_flag) type = FRAME_IDR;
    Buffer *coded = find_object(state->frame.coded_buf);
    Bitstream output = {.data = coded->data};
    if (!encode_frame(state->encoder, context->surface->frame, type, &output)) return VA_STATUS_ERROR_ENCODING_ERROR;
    coded->data = output.data;
    coded->segment = (VACodedBufferSegment){.buf = output.data, .size = output.size};
    return VA_STATUS_SUCCESS;
}
