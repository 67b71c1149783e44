// libnvcuvid: NVIDIA's stream parser, which nvh264dec and nvh265dec use in GStreamer 1.22.
//
// The parser does the actual decoding here, because it receives the complete stream.
#include <libavutil/pixdesc.h>

#include "nvidia.h"

enum { FRAME_INDICES = 64 };

typedef struct {
    CUVIDPARSERPARAMS client;
    Decoder *decoder;
    AVFrame *output;
    CUVIDEOFORMAT format;
    int frames;
    int64_t timestamps[FRAME_INDICES];
} Parser;

_Thread_local const AVFrame *displayed_frame;

int cuvidCreateVideoParser(Parser **parser, const CUVIDPARSERPARAMS *params) {
    *parser = malloc(sizeof(Parser));
    **parser = (Parser){
        .client = *params, .decoder = open_decoder(libav_codec(params->CodecType)), .output = av_frame_alloc()};
    return OK;
}

int cuvidDestroyVideoParser(Parser *parser) {
    close_decoder(parser->decoder);
    av_frame_free(&parser->output);
    free(parser);
    return OK;
}

static cudaVideoChromaFormat chroma_format(const AVPixFmtDescriptor *pixels) {
    if (pixels->nb_components == 1) return cudaVideoChromaFormat_Monochrome;
    if (pixels->log2_chroma_h) return cudaVideoChromaFormat_420;
    return pixels->log2_chroma_w ? cudaVideoChromaFormat_422 : cudaVideoChromaFormat_444;
}

static bool announce_format(Parser *parser) {
    const AVCodecContext *codec = parser->decoder->codec;
    const AVPixFmtDescriptor *pixels = av_pix_fmt_desc_get(codec->pix_fmt);
    if (codec->width == parser->format.display_area.right && codec->height == parser->format.display_area.bottom
        && pixels->comp[0].depth == parser->format.bit_depth_luma_minus8 + 8)
        return true;
    parser->format = (CUVIDEOFORMAT){
        .codec = parser->client.CodecType,
        .frame_rate = {codec->framerate.num, codec->framerate.den},
        .progressive_sequence = !parser->decoder->current->interlaced_frame,
        .bit_depth_luma_minus8 = pixels->comp[0].depth - 8,
        .bit_depth_chroma_minus8 = pixels->comp[0].depth - 8,
        .min_num_decode_surfaces = 8,
        .coded_width = codec->coded_width,
        .coded_height = codec->coded_height,
        .display_area = {0, 0, codec->width, codec->height},
        .chroma_format = chroma_format(pixels),
        .video_signal_description = {.video_full_range_flag = codec->color_range == AVCOL_RANGE_JPEG,
                                     .color_primaries = codec->color_primaries,
                                     .transfer_characteristics = codec->color_trc,
                                     .matrix_coefficients = codec->colorspace},
    };
    if (parser->client.pfnSequenceCallback(parser->client.pUserData, &parser->format)) return true;
    parser->format = (CUVIDEOFORMAT){0};
    return false;
}

static bool receive_frame(Parser *parser) {
    DRIVER_TIME;
    return !avcodec_receive_frame(parser->decoder->codec, parser->output);
}

static int display_frames(Parser *parser) {
    while (receive_frame(parser)) {
        // Frames of a format that the client has rejected are dropped.
        if (!parser->format.coded_width) continue;
        CUVIDPARSERDISPINFO info = {
            .picture_index = parser->output->pts,
            .progressive_frame = !parser->output->interlaced_frame,
            .top_field_first = parser->output->top_field_first,
            .timestamp = parser->timestamps[parser->output->pts],
        };
        displayed_frame = parser->output;
        bool accepted = parser->client.pfnDisplayPicture(parser->client.pUserData, &info);
        displayed_frame = NULL;
        if (!accepted) return UNKNOWN_ERROR;
    }
    return OK;
}

int cuvidParseVideoData(Parser *parser, const CUVIDSOURCEDATAPACKET *packet) {
    if (packet->payload_size) {
        CUVIDPICPARAMS params = {.CurrPicIdx = parser->frames++ % FRAME_INDICES};
        parser->timestamps[params.CurrPicIdx] = packet->timestamp;
        Bitstream access_unit = {.data = (uint8_t *)packet->payload, .size = packet->payload_size};
        if (decode_packet(parser->decoder, &access_unit, params.CurrPicIdx) && parser->decoder->current->data[0]
            && !(announce_format(parser) && parser->client.pfnDecodePicture(parser->client.pUserData, &params)))
            return UNKNOWN_ERROR;
    }
    int result = display_frames(parser);
    if (!(packet->flags & CUVID_PKT_ENDOFSTREAM)) return result;
    avcodec_send_packet(parser->decoder->codec, NULL);
    if (result == OK) result = display_frames(parser);
    avcodec_flush_buffers(parser->decoder->codec);
    return result;
}
