// libnvcuvid: the NVDEC decoder for 4:2:0 H.264 (8 bits) and HEVC (8 and 10 bits).
#include "nvidia.h"

enum { SURFACES = 64 };

typedef struct {
    CUVIDDECODECREATEINFO info;
    int frames, fail_at;
    // Only used by stateless elements, which pass slices instead of using the parser.
    Decoder *decoder;
    AVFrame *surfaces[SURFACES];
    uint8_t *output;
    int pitch;
} Nvdec;

int cuvidGetDecoderCaps(CUVIDDECODECAPS *caps) {
    bool hevc = caps->eCodecType == cudaVideoCodec_HEVC && setting("hevc", 1);
    bool has_depth = caps->nBitDepthMinus8 == 0 || (hevc && caps->nBitDepthMinus8 == 2);
    caps->bIsSupported = setting("decoder", 1) && (hevc || caps->eCodecType == cudaVideoCodec_H264) && has_depth
                      && caps->eChromaFormat == cudaVideoChromaFormat_420;
    caps->nMinWidth = hevc ? 144 : 48;
    caps->nMinHeight = hevc ? 144 : 16;
    caps->nMaxWidth = caps->nMaxHeight = setting("max_decode_size", hevc ? 8192 : 4096);
    caps->nMaxMBCount = caps->nMaxWidth * caps->nMaxHeight / 256;
    caps->nOutputFormatMask = 1 << (caps->nBitDepthMinus8 ? cudaVideoSurfaceFormat_P016 : cudaVideoSurfaceFormat_NV12);
    return OK;
}

int cuvidCreateDecoder(Nvdec **handle, const CUVIDDECODECREATEINFO *info) {
    CUVIDDECODECAPS caps = {
        .eCodecType = info->CodecType, .eChromaFormat = info->ChromaFormat, .nBitDepthMinus8 = info->bitDepthMinus8};
    cuvidGetDecoderCaps(&caps);
    if (!caps.bIsSupported || info->ulWidth > caps.nMaxWidth || info->ulHeight > caps.nMaxHeight) return NOT_SUPPORTED;
    Nvdec *nvdec = *handle = malloc(sizeof(Nvdec));
    *nvdec = (Nvdec){.info = *info, .fail_at = setting("decode_fail_at", 0)};
    nvdec->pitch = ALIGN(info->ulTargetWidth * (info->bitDepthMinus8 ? 2 : 1), 512);
    return cuMemAlloc_v2((void **)&nvdec->output, nvdec->pitch * info->ulTargetHeight * 2);
}

int cuvidDestroyDecoder(Nvdec *nvdec) {
    if (nvdec->decoder) close_decoder(nvdec->decoder);
    for (int i = 0; i < SURFACES; i++) av_frame_free(&nvdec->surfaces[i]);
    cuMemFree_v2(nvdec->output);
    free(nvdec);
    return OK;
}

int cuvidDecodePicture(Nvdec *nvdec, const CUVIDPICPARAMS *params) {
    DRIVER_TIME;
    if (!count_decoded_frame(&nvdec->frames, nvdec->fail_at)) return UNKNOWN_ERROR;
    // The parser has already decoded its frames, and passes no slices.
    if (!params->nBitstreamDataLen) return OK;
    if (params->CurrPicIdx >= SURFACES) return INVALID_VALUE;
    if (!nvdec->decoder) nvdec->decoder = open_decoder(libav_codec(nvdec->info.CodecType));
    Bitstream packet = {0}, slices = {.data = (uint8_t *)params->pBitstreamData, .size = params->nBitstreamDataLen};
    bool decoded = write_headers(&packet, nvdec->info.CodecType, params, &slices)
                && decode_slices(nvdec->decoder, &packet, &slices);
    free(packet.data);
    if (!decoded) return NOT_SUPPORTED;
    av_frame_free(&nvdec->surfaces[params->CurrPicIdx]);
    nvdec->surfaces[params->CurrPicIdx] = av_frame_clone(nvdec->decoder->current);
    return OK;
}

int cuvidMapVideoFrame64(Nvdec *nvdec, int index, uint8_t **data, unsigned *pitch, void *) {
    DRIVER_TIME;
    const CUVIDDECODECREATEINFO *info = &nvdec->info;
    const AVFrame *decoded = nvdec->decoder ? nvdec->surfaces[index % SURFACES] : displayed_frame;
    if (!decoded) return INVALID_VALUE;
    const typeof(info->display_area) area = info->display_area;
    Frame source = crop_frame(decoded_frame(decoded), area.left, area.top, area.right - area.left, area.bottom - area.top);
    uint8_t *chroma = nvdec->output + nvdec->pitch * info->ulTargetHeight;
    resample_frame(source, semi_planar_frame(nvdec->output, chroma, nvdec->pitch, info->ulTargetWidth,
                                             info->ulTargetHeight, info->bitDepthMinus8 ? P010_FULL_SCALE : 255));
    *data = nvdec->output;
    *pitch = nvdec->pitch;
    return OK;
}

SUCCEEDS(cuvidUnmapVideoFrame64)
SUCCEEDS(cuvidCtxLockCreate)
SUCCEEDS(cuvidCtxLockDestroy)
SUCCEEDS(cuvidCtxLock)
SUCCEEDS(cuvidCtxUnlock)
