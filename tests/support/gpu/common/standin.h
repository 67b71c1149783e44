// Declares the parts that the NVIDIA and VA-API stand-ins share.
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <libavcodec/avcodec.h>
#include <va/va.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define ALIGN(value, to) (((value) + (to) - 1) / (to) * (to))

// Both stand-ins can be loaded into one process, and each needs its own state.
#pragma GCC visibility push(hidden)

// settings.c

// Opens a file in the library's folder for reading.
int open_driver_file(const char *name);
int setting(const char *name, int fallback);

// usage.c

typedef struct {
    _Atomic int64_t frames, bytes;
} Transfers;

typedef struct {
    _Atomic int64_t driver_ns, decoded, processed, encoded;
    Transfers uploads, downloads;
} Usage;

extern Usage usage;
void report_usage(void);
int64_t start_driver_timer(void);
void stop_driver_timer(const int64_t *start_ns);
// Counts the rest of the enclosing block as driver time. The block must not call back into GStreamer.
#define DRIVER_TIME __attribute__((cleanup(stop_driver_timer))) const int64_t start_ns = start_driver_timer()

// frame.c

// One of Y, Cb and Cr.
typedef struct {
    uint8_t *data;
    int width, height;
    // Distances between rows and between samples, in bytes. Negative values flip the component.
    int pitch, step;
    // The sample value that corresponds to 255. Samples take two bytes if it is higher than 255.
    int full_scale;
} Component;

typedef struct {
    Component components[3];
} Frame;

// Describes NV12, or P010 if `full_scale` is higher than 255.
Frame semi_planar_frame(uint8_t *luma, uint8_t *chroma, int pitch, int width, int height, int full_scale);
Frame decoded_frame(const AVFrame *decoded);
Frame crop_frame(Frame frame, int left, int top, int width, int height);
void fill_black(Frame frame);
// Scales and converts with one bilinear sample per pixel.
void resample_frame(Frame source, Frame target);
// Also multiplies each sample by `gain`, adds `offset` (in the target's units), and rounds down.
void resample_component(Component source, Component target, double gain, double offset);

// The full scale of P010 if converting to 8 bits means dropping the low byte.
enum { P010_FULL_SCALE = 255 << 8 };

// encoder.c

typedef struct {
    int width, height, fps_numerator, fps_denominator;
    // The interval between IDR frames, or 0 for no automatic ones.
    int idr_interval;
    int reference_frames;
    // Without a bit rate, the encoder uses `qp`.
    int bit_rate, max_bit_rate, qp;
    bool cabac, high_profile, access_unit_delimiters;
    int sar_width, sar_height;
    bool has_colour_description, full_range;
    int primaries, transfer, matrix;
} EncoderConfig;

typedef enum { FRAME_AUTO, FRAME_IDR, FRAME_I, FRAME_P } FrameType;

typedef struct {
    uint8_t *data;
    int size;
    bool is_idr;
} Bitstream;

typedef struct Encoder Encoder;
// Returns NULL if the session limit is reached.
Encoder *open_encoder(int default_session_limit);
bool configure_encoder(Encoder *encoder, const EncoderConfig *config);
bool write_encoder_headers(Encoder *encoder, Bitstream *output);
bool encode_frame(Encoder *encoder, Frame nv12, FrameType type, Bitstream *output);
void close_encoder(Encoder *encoder);

// decoder.c

typedef struct {
    AVCodecContext *codec;
    // The frame of the latest packet, in decoding order and not cropped.
    AVFrame *current;
    bool has_new_frame;
} Decoder;

Decoder *open_decoder(enum AVCodecID codec);
// Decodes one Annex B access unit. The caller fetches frames in display order from `codec`.
bool decode_packet(Decoder *decoder, const Bitstream *packet, int64_t pts);
// Decodes the slices of one frame into `current`. `packet` has the parameter sets and is emptied.
bool decode_slices(Decoder *decoder, Bitstream *packet, const Bitstream *slices);
// Counts a frame. Returns false once `frames` has reached `fail_at`.
bool count_decoded_frame(int *frames, int fail_at);
void close_decoder(Decoder *decoder);

// bitstream.c

typedef struct {
    uint8_t data[2048];
    int bits;
} NalWriter;

void append_bytes(Bitstream *stream, const void *data, int size);
void put_bits(NalWriter *nal, int count, uint32_t value);
void put_flag(NalWriter *nal, bool value);
// Exp-Golomb codes: ue(v) and se(v) in the standards.
void put_ue(NalWriter *nal, uint32_t value);
void put_se(NalWriter *nal, int value);
// Appends the NAL unit in Annex B format, and empties the writer.
void finish_nal(NalWriter *nal, Bitstream *stream);
uint32_t read_ue(const Bitstream *stream, int *bit_offset);

// h264_headers.c and hevc_headers.c
//
// These append the parameter sets that `slices` need, and return false if they can't be rebuilt.
// `slices` starts with a three-byte start code.

bool write_h264_headers(Bitstream *stream, const VAPictureParameterBufferH264 *params,
                        const VAIQMatrixBufferH264 *matrices, const int default_references_minus1[2],
                        const Bitstream *slices);
bool write_hevc_headers(Bitstream *stream, const VAPictureParameterBufferHEVC *params, const Bitstream *slices);

#pragma GCC visibility pop
