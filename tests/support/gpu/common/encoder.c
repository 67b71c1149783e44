// An H.264 encoder session, implemented with x264. It returns each frame at once and uses no B-frames.
#include <sys/file.h>

#include "standin.h"

#include <x264.h>

struct Encoder {
    x264_t *x264;
    int session_lock, frames, fail_at;
};

// A session is a lock on a file in the driver's folder. Locking needs only read permission, so it works in
// the sandbox, and the kernel releases the lock when a process is killed.
static int lock_session(int limit) {
    for (int session = 0; session < limit; session++) {
        char name[32];
        snprintf(name, sizeof name, "sessions/%d", session);
        int file = open_driver_file(name);
        if (file < 0) break;
        if (!flock(file, LOCK_EX | LOCK_NB)) return file;
        close(file);
    }
    return -1;
}

Encoder *open_encoder(int default_session_limit) {
    int lock = lock_session(setting("sessions", default_session_limit));
    if (lock < 0) return NULL;
    Encoder *encoder = malloc(sizeof *encoder);
    *encoder = (Encoder){.session_lock = lock, .fail_at = setting("fail_at", 0)};
    return encoder;
}

bool configure_encoder(Encoder *encoder, const EncoderConfig *config) {
    DRIVER_TIME;
    x264_param_t params;
    x264_param_default_preset(&params, "superfast", "zerolatency");
    params.i_threads = 1;
    params.i_log_level = X264_LOG_NONE;
    params.i_csp = X264_CSP_NV12;
    params.i_width = config->width;
    params.i_height = config->height;
    if (config->fps_numerator && config->fps_denominator) {
        params.i_fps_num = config->fps_numerator;
        params.i_fps_den = config->fps_denominator;
    }
    params.i_keyint_max = config->idr_interval ? config->idr_interval : X264_KEYINT_MAX_INFINITE;
    // Prevents x264 from turning a requested I-frame into an IDR frame.
    params.i_keyint_min = 1 << 28;
    params.i_scenecut_threshold = 0;
    params.i_frame_reference = config->reference_frames;
    params.b_cabac = config->cabac;
    params.analyse.b_transform_8x8 = config->high_profile;
    params.analyse.i_weighted_pred = X264_WEIGHTP_NONE;
    params.b_repeat_headers = params.b_annexb = 1;
    params.b_aud = config->access_unit_delimiters;
    if (config->bit_rate) {
        params.rc.i_rc_method = X264_RC_ABR;
        params.rc.i_bitrate = config->bit_rate / 1000;
    } else if (config->qp) {
        params.rc.f_rf_constant = config->qp;
    }
    params.rc.i_vbv_buffer_size = params.rc.i_vbv_max_bitrate = config->max_bit_rate / 1000;
    params.vui.i_sar_width = config->sar_width;
    params.vui.i_sar_height = config->sar_height;
    params.vui.b_fullrange = config->full_range;
    if (config->has_colour_description) {
        params.vui.i_colorprim = config->primaries;
        params.vui.i_transfer = config->transfer;
        params.vui.i_colmatrix = config->matrix;
    }
    if (encoder->x264) x264_encoder_close(encoder->x264);
    encoder->x264 = x264_encoder_open(&params);
    return encoder->x264;
}

// Leaves out the SEI message in which x264 names itself.
static void copy_nal_units(const x264_nal_t *units, int count, Bitstream *output) {
    output->size = 0;
    for (int i = 0; i < count; i++)
        if (units[i].i_type != NAL_SEI) append_bytes(output, units[i].p_payload, units[i].i_payload);
}

bool write_encoder_headers(Encoder *encoder, Bitstream *output) {
    x264_nal_t *units;
    int count;
    if (!encoder->x264 || x264_encoder_headers(encoder->x264, &units, &count) < 0) return false;
    copy_nal_units(units, count, output);
    return true;
}

bool encode_frame(Encoder *encoder, Frame nv12, FrameType type, Bitstream *output) {
    DRIVER_TIME;
    static const int X264_TYPES[] = {
        [FRAME_AUTO] = X264_TYPE_AUTO, [FRAME_IDR] = X264_TYPE_IDR, [FRAME_I] = X264_TYPE_I, [FRAME_P] = X264_TYPE_P};
    encoder->frames++;
    if (!encoder->x264 || (encoder->fail_at && encoder->frames >= encoder->fail_at)) return false;
    const Component *luma = &nv12.components[0], *chroma = &nv12.components[1];
    x264_picture_t input, encoded;
    x264_picture_init(&input);
    input.img = (x264_image_t){X264_CSP_NV12, 2, {luma->pitch, chroma->pitch}, {luma->data, chroma->data}};
    input.i_pts = encoder->frames;
    input.i_type = X264_TYPES[type];
    x264_nal_t *units;
    int count;
    if (x264_encoder_encode(encoder->x264, &units, &count, &input, &encoded) <= 0) return false;
    copy_nal_units(units, count, output);
    output->is_idr = encoded.i_type == X264_TYPE_IDR;
    usage.encoded++;
    return true;
}

void close_encoder(Encoder *encoder) {
    DRIVER_TIME;
    if (encoder->x264) x264_encoder_close(encoder->x264);
    if (encoder->frames) report_usage();
    close(encoder->session_lock);
    free(encoder);
}
