// Declares the parts that the NVIDIA libraries share.
#pragma once

#include "../common/standin.h"

#include <ffnvcodec/dynlink_cuda.h>
#include <ffnvcodec/dynlink_nvcuvid.h>

// Values of CUresult.
enum { OK = 0, INVALID_VALUE = 1, NO_DEVICE = 100, OS_CALL_FAILED = 304, NOT_SUPPORTED = 801, UNKNOWN_ERROR = 999 };

// Define functions that ignore their arguments. GStreamer rejects a library that lacks a function it knows.
#define SUCCEEDS(name) int name(void) { return OK; }
#define UNSUPPORTED(name) int name(void) { return NOT_SUPPORTED; }

int cuMemAlloc_v2(void **memory, size_t size);
int cuMemFree_v2(void *memory);

#pragma GCC visibility push(hidden)
// The frame that the parser is displaying on this thread, or NULL.
extern _Thread_local const AVFrame *displayed_frame;
// Appends the parameter sets for a frame from a stateless decoder element.
bool write_headers(Bitstream *stream, cudaVideoCodec codec, const CUVIDPICPARAMS *params, const Bitstream *slices);
#pragma GCC visibility pop

static inline enum AVCodecID libav_codec(cudaVideoCodec codec) {
    return codec == cudaVideoCodec_HEVC ? AV_CODEC_ID_HEVC : AV_CODEC_ID_H264;
}
