// Declares the objects of the VA-API driver, and the functions that its parts share.
#pragma once

#include "../common/standin.h"

#include <va/va_backend.h>
#include <va/va_backend_vpp.h>

typedef struct {
    VAProfile profile;
    VAEntrypoint entrypoint;
} Config;

typedef struct {
    VABufferType type;
    uint8_t *data;
    size_t size;
    VACodedBufferSegment segment;
} Buffer;

// A surface or an image, in NV12 or P010.
typedef struct {
    // The first member, because an image is also its own buffer.
    Buffer buffer;
    Frame frame;
    // Whether the decoder or the video processor wrote the current content.
    bool is_gpu_output;
} Surface;

typedef struct {
    Encoder *encoder;
    bool is_configured;
    VAEncSequenceParameterBufferH264 sequence;
    VAEncPictureParameterBufferH264 frame;
    VAEncSliceParameterBufferH264 slice;
} EncodeState;

typedef struct {
    Decoder *decoder;
    int frames, fail_at;
    VAPictureParameterBufferH264 h264;
    VAIQMatrixBufferH264 h264_matrices;
    int references_minus1[2];
    VAPictureParameterBufferHEVC hevc;
    Bitstream slices;
} DecodeState;

typedef struct {
    Config config;
    // The surface of vaBeginPicture: the input of an encoder, and the output otherwise.
    Surface *surface;
    EncodeState encode;
    DecodeState decode;
} Context;

enum { MAX_ENCODE_SIZE = 4096, MAX_PROCESS_SIZE = 16384 };

#pragma GCC visibility push(hidden)

// objects.c
void *create_object(size_t size, VAGenericID *id);
void *find_object(VAGenericID id);
void destroy_object(VAGenericID id);

// capabilities.c, surfaces.c and process.c
void install_capabilities(struct VADriverVTable *table);
void install_surfaces(struct VADriverVTable *table);
void install_processing(struct VADriverVTableVPP *table);
int max_size(Config config);
bool is_hevc(VAProfile profile);

// encode.c, decode.c and process.c
void add_encode_buffer(EncodeState *state, const Buffer *buffer);
VAStatus run_encoder(Context *context);
void add_decode_buffer(DecodeState *state, const Buffer *buffer, bool hevc);
VAStatus run_decoder(Context *context);
VAStatus run_processor(const VAProcPipelineParameterBuffer *params, Surface *target);

#pragma GCC visibility pop
