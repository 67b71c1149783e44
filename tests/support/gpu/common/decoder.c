// An H.264 or HEVC decoder, implemented with libavcodec on the calling thread.
#include "standin.h"

// A driver returns frames in decoding order, but libavcodec outputs them in display order. So the decoder keeps
// a reference to each frame from the moment of its allocation.
static int allocate_frame(AVCodecContext *codec, AVFrame *frame, int flags) {
    Decoder *decoder = codec->opaque;
    int error = avcodec_default_get_buffer2(codec, frame, flags);
    // Substitutes for missing references are allocated before the frame in H.264, and after it in HEVC.
    if (error || (decoder->has_new_frame && codec->codec_id == AV_CODEC_ID_HEVC)) return error;
    decoder->has_new_frame = true;
    av_frame_unref(decoder->current);
    return av_frame_ref(decoder->current, frame);
}

Decoder *open_decoder(enum AVCodecID codec) {
    DRIVER_TIME;
    Decoder *decoder = malloc(sizeof *decoder);
    *decoder = (Decoder){.codec = avcodec_alloc_context3(avcodec_find_decoder(codec)), .current = av_frame_alloc()};
    decoder->codec->opaque = decoder;
    decoder->codec->get_buffer2 = allocate_frame;
    decoder->codec->thread_count = 1;
    // A driver doesn't write to standard error when a stream is damaged.
    decoder->codec->log_level_offset = AV_LOG_TRACE;
    if (avcodec_open2(decoder->codec, NULL, NULL)) abort();
    return decoder;
}

bool decode_packet(Decoder *decoder, const Bitstream *packet, int64_t pts) {
    DRIVER_TIME;
    AVPacket *copy = av_packet_alloc();
    if (av_new_packet(copy, packet->size)) abort();
    memcpy(copy->data, packet->data, packet->size);
    copy->pts = pts;
    decoder->has_new_frame = false;
    int error = avcodec_send_packet(decoder->codec, copy);
    av_packet_free(&copy);
    return !error;
}

bool decode_slices(Decoder *decoder, Bitstream *packet, const Bitstream *slices) {
    DRIVER_TIME;
    append_bytes(packet, slices->data, slices->size);
    bool decoded = decode_packet(decoder, packet, 0);
    packet->size = 0;
    AVFrame *unused = av_frame_alloc();
    while (!avcodec_receive_frame(decoder->codec, unused)) {}
    av_frame_free(&unused);
    return decoded && decoder->current->data[0];
}

bool count_decoded_frame(int *frames, int fail_at) {
    ++*frames;
    if (fail_at && *frames >= fail_at) return false;
    usage.decoded++;
    return true;
}

void close_decoder(Decoder *decoder) {
    DRIVER_TIME;
    if (decoder->current->data[0]) report_usage();
    av_frame_free(&decoder->current);
    avcodec_free_context(&decoder->codec);
    free(decoder);
}
