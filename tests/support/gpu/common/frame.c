// Describes, crops, scales and converts YCbCr frames.
#include <libavutil/pixdesc.h>

#include "standin.h"

Frame semi_planar_frame(uint8_t *luma, uint8_t *chroma, int pitch, int width, int height, int full_scale) {
    int size = full_scale > 255 ? 2 : 1, chroma_width = (width + 1) / 2, chroma_height = (height + 1) / 2;
    return (Frame){{
        {luma, width, height, pitch, size, full_scale},
        {chroma, chroma_width, chroma_height, pitch, 2 * size, full_scale},
        {chroma + size, chroma_width, chroma_height, pitch, 2 * size, full_scale},
    }};
}

Frame decoded_frame(const AVFrame *decoded) {
    const AVPixFmtDescriptor *format = av_pix_fmt_desc_get(decoded->format);
    Frame frame;
    for (int i = 0; i < 3; i++)
        frame.components[i] = (Component){
            .data = decoded->data[i],
            .width = AV_CEIL_RSHIFT(decoded->width, i ? format->log2_chroma_w : 0),
            .height = AV_CEIL_RSHIFT(decoded->height, i ? format->log2_chroma_h : 0),
            .pitch = decoded->linesize[i],
            .step = format->comp[i].step,
            .full_scale = 255 << (format->comp[i].depth - 8),
        };
    return frame;
}

Frame crop_frame(Frame frame, int left, int top, int width, int height) {
    const Component luma = frame.components[0];
    width = FFMIN(width, luma.width - left);
    height = FFMIN(height, luma.height - top);
    for (int i = 0; i < 3; i++) {
        Component *component = &frame.components[i];
        int shift_x = component->width < luma.width, shift_y = component->height < luma.height;
        component->data += (top >> shift_y) * component->pitch + (left >> shift_x) * component->step;
        component->width = AV_CEIL_RSHIFT(width, shift_x);
        component->height = AV_CEIL_RSHIFT(height, shift_y);
    }
    return frame;
}

static inline uint32_t load(const uint8_t *sample, bool wide) { return wide ? *(const uint16_t *)sample : *sample; }

static inline void store(uint8_t *sample, bool wide, int value) {
    if (wide) *(uint16_t *)sample = av_clip_uint16(value);
    else *sample = av_clip_uint8(value);
}

void fill_black(Frame frame) {
    for (int i = 0; i < 3; i++) {
        const Component target = frame.components[i];
        for (int y = 0; y < target.height; y++)
            for (int x = 0; x < target.width; x++)
                store(target.data + y * target.pitch + x * target.step, target.full_scale > 255,
                      (i ? 128 : 16) * target.full_scale / 255);
    }
}

// The byte offsets of two neighbouring source samples, and the weight of the second in 256ths.
typedef struct {
    int first, second;
    uint32_t weight;
} Tap;

static Tap tap_at(int index, int target_size, int source_size, int stride) {
    int position = av_clip((2 * index + 1) * 128L * source_size / target_size - 128, 0, (source_size - 1) * 256);
    int first = position >> 8;
    return (Tap){first * stride, FFMIN(first + 1, source_size - 1) * stride, position & 255};
}

void resample_component(Component source, Component target, double gain, double offset) {
    const bool wide_source = source.full_scale > 255, wide_target = target.full_scale > 255;
    const bool same_size = source.width == target.width && source.height == target.height;
    // Fixed point: an interpolated sample has 16 fractional bits and the factor has 24, so the result has 40.
    const int64_t factor = gain * target.full_scale / source.full_scale * (1 << 24) + 1, addend = offset * (1L << 40);
    Tap columns[target.width];
    for (int x = 0; x < target.width; x++) columns[x] = tap_at(x, target.width, source.width, source.step);
    for (int y = 0; y < target.height; y++) {
        const Tap row = tap_at(y, target.height, source.height, source.pitch);
        const uint8_t *upper = source.data + row.first, *lower = source.data + row.second;
        uint8_t *output = target.data + y * target.pitch;
        for (int x = 0; x < target.width; x++) {
            const Tap column = columns[x];
            uint32_t value = load(upper + column.first, wide_source) << 16;
            if (!same_size) {
                uint32_t above = load(upper + column.first, wide_source) * (256 - column.weight)
                               + load(upper + column.second, wide_source) * column.weight;
                uint32_t below = load(lower + column.first, wide_source) * (256 - column.weight)
                               + load(lower + column.second, wide_source) * column.weight;
                value = above * (256 - row.weight) + below * row.weight;
            }
            store(output + x * target.step, wide_target, (value * factor + addend) >> 40);
        }
    }
}

void resample_frame(Frame source, Frame target) {
    for (int i = 0; i < 3; i++) resample_component(source.components[i], target.components[i], 1, 0.5);
}
