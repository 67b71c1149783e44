// Rebuilds an H.264 SPS and PPS (section 7.3.2) from the parsed parameters that a driver receives.
#include "standin.h"

static void write_sps(NalWriter *nal, const VAPictureParameterBufferH264 *params) {
    const typeof(params->seq_fields.bits) fields = params->seq_fields.bits;
    put_bits(nal, 8, 0x67); // NAL unit header
    put_bits(nal, 8, 100);  // High profile
    put_bits(nal, 8, 0);    // constraint flags
    put_bits(nal, 8, 52);   // level_idc
    put_ue(nal, 0);         // seq_parameter_set_id
    put_ue(nal, 1);         // 4:2:0
    put_ue(nal, params->bit_depth_luma_minus8);
    put_ue(nal, params->bit_depth_chroma_minus8);
    put_bits(nal, 2, 0); // no transform bypass, no scaling matrix
    put_ue(nal, fields.log2_max_frame_num_minus4);
    put_ue(nal, fields.pic_order_cnt_type);
    if (fields.pic_order_cnt_type == 0) put_ue(nal, fields.log2_max_pic_order_cnt_lsb_minus4);
    put_ue(nal, params->num_ref_frames);
    put_flag(nal, fields.gaps_in_frame_num_value_allowed_flag);
    put_ue(nal, params->picture_width_in_mbs_minus1);
    put_ue(nal, (params->picture_height_in_mbs_minus1 + 1) / (2 - fields.frame_mbs_only_flag) - 1);
    put_flag(nal, fields.frame_mbs_only_flag);
    if (!fields.frame_mbs_only_flag) put_flag(nal, fields.mb_adaptive_frame_field_flag);
    put_flag(nal, fields.direct_8x8_inference_flag);
    put_bits(nal, 2, 0); // no cropping, no VUI
}

// Writes a matrix in zigzag order.
static void write_scaling_list(NalWriter *nal, const uint8_t *matrix, int size) {
    put_flag(nal, true); // pic_scaling_list_present_flag
    int previous = 8;
    for (int diagonal = 0; diagonal < 2 * size - 1; diagonal++)
        for (int i = 0; i <= diagonal; i++) {
            int row = diagonal % 2 ? i : diagonal - i, column = diagonal - row;
            if (row >= size || column >= size) continue;
            put_se(nal, (int8_t)(matrix[row * size + column] - previous));
            previous = matrix[row * size + column];
        }
}

static uint32_t pps_id(const Bitstream *slices) {
    int bit_offset = 32;          // after the start code and the NAL unit header
    read_ue(slices, &bit_offset); // first_mb_in_slice
    read_ue(slices, &bit_offset); // slice_type
    return read_ue(slices, &bit_offset);
}

bool write_h264_headers(Bitstream *stream, const VAPictureParameterBufferH264 *params,
                        const VAIQMatrixBufferH264 *matrices, const int default_references_minus1[2],
                        const Bitstream *slices) {
    // A driver doesn't receive the offsets that this type needs.
    if (params->seq_fields.bits.pic_order_cnt_type == 1) return false;
    NalWriter writer = {0}, *nal = &writer;
    write_sps(nal, params);
    finish_nal(nal, stream);

    const typeof(params->pic_fields.bits) fields = params->pic_fields.bits;
    put_bits(nal, 8, 0x68); // NAL unit header
    put_ue(nal, pps_id(slices));
    put_ue(nal, 0); // seq_parameter_set_id
    put_flag(nal, fields.entropy_coding_mode_flag);
    put_flag(nal, fields.pic_order_present_flag);
    put_ue(nal, 0); // num_slice_groups_minus1
    put_ue(nal, default_references_minus1[0]);
    put_ue(nal, default_references_minus1[1]);
    put_flag(nal, fields.weighted_pred_flag);
    put_bits(nal, 2, fields.weighted_bipred_idc);
    put_se(nal, params->pic_init_qp_minus26);
    put_se(nal, params->pic_init_qs_minus26);
    put_se(nal, params->chroma_qp_index_offset);
    put_flag(nal, fields.deblocking_filter_control_present_flag);
    put_flag(nal, fields.constrained_intra_pred_flag);
    put_flag(nal, fields.redundant_pic_cnt_present_flag);
    put_flag(nal, fields.transform_8x8_mode_flag);
    put_flag(nal, true); // pic_scaling_matrix_present_flag
    for (int i = 0; i < 6; i++) write_scaling_list(nal, matrices->ScalingList4x4[i], 4);
    for (int i = 0; i < 2 * fields.transform_8x8_mode_flag; i++) write_scaling_list(nal, matrices->ScalingList8x8[i], 8);
    put_se(nal, params->second_chroma_qp_index_offset);
    finish_nal(nal, stream);
    return true;
}
