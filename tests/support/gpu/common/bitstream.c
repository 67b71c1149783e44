// Writes NAL units and reads Exp-Golomb codes.
#include "standin.h"

void append_bytes(Bitstream *stream, const void *data, int size) {
    stream->data = realloc(stream->data, stream->size + size);
    memcpy(stream->data + stream->size, data, size);
    stream->size += size;
}

void put_flag(NalWriter *nal, bool value) {
    nal->data[nal->bits / 8] |= value << (7 - nal->bits % 8);
    nal->bits++;
}

void put_bits(NalWriter *nal, int count, uint32_t value) {
    while (count--) put_flag(nal, value >> count & 1);
}

void put_ue(NalWriter *nal, uint32_t value) {
    int leading_zeros = 31 - __builtin_clz(value + 1);
    put_bits(nal, leading_zeros, 0);
    put_bits(nal, leading_zeros + 1, value + 1);
}

void put_se(NalWriter *nal, int value) { put_ue(nal, value > 0 ? 2 * value - 1 : -2 * value); }

void finish_nal(NalWriter *nal, Bitstream *stream) {
    put_flag(nal, true); // rbsp_stop_one_bit
    append_bytes(stream, "\0\0\1", 3);
    for (int i = 0, zeros = 0; i < (nal->bits + 7) / 8; i++) {
        if (zeros == 2 && nal->data[i] <= 3) {
            append_bytes(stream, "\3", 1); // emulation_prevention_three_byte
            zeros = 0;
        }
        append_bytes(stream, &nal->data[i], 1);
        zeros = nal->data[i] ? 0 : zeros + 1;
    }
    *nal = (NalWriter){0};
}

static bool read_flag(const Bitstream *stream, int *bit_offset) {
    int bit = (*bit_offset)++;
    return bit / 8 >= stream->size || (stream->data[bit / 8] >> (7 - bit % 8) & 1);
}

uint32_t read_ue(const Bitstream *stream, int *bit_offset) {
    int leading_zeros = 0;
    while (!read_flag(stream, bit_offset) && leading_zeros < 30) leading_zeros++;
    uint32_t value = 1;
    while (leading_zeros--) value = value << 1 | read_flag(stream, bit_offset);
    return value - 1;
}
