// Translates NVDEC's frame parameters into those of VA-API, from which the parameter sets are rebuilt.
#include "nvidia.h"

static bool write_h264(Bitstream *stream, const CUVIDPICPARAMS *params, const Bitstream *slices) {
    const CUVIDH264PICPARAMS *source = &params->CodecSpecific.h264;
    VAPictureParameterBufferH264 translated = {
        .picture_width_in_mbs_minus1 = params->PicWidthInMbs - 1,
        .picture_height_in_mbs_minus1 = params->FrameHeightInMbs - 1,
        .num_ref_frames = source->num_ref_frames,
        .pic_init_qp_minus26 = source->pic_init_qp_minus26,
        .chroma_qp_index_offset = source->chroma_qp_index_offset,
        .second_chroma_qp_index_offset = source->second_chroma_qp_index_offset,
        .seq_fields.bits = {
            .frame_mbs_only_flag = source->frame_mbs_only_flag,
            .mb_adaptive_frame_field_flag = source->MbaffFrameFlag,
            .direct_8x8_inference_flag = source->direct_8x8_inference_flag,
            .log2_max_frame_num_minus4 = source->log2_max_frame_num_minus4,
            .pic_order_cnt_type = source->pic_order_cnt_type,
            .log2_max_pic_order_cnt_lsb_minus4 = source->log2_max_pic_order_cnt_lsb_minus4,
        },
        .pic_fields.bits = {
            .entropy_coding_mode_flag = source->entropy_coding_mode_flag,
            .weighted_pred_flag = source->weighted_pred_flag,
            .weighted_bipred_idc = source->weighted_bipred_idc,
            .transform_8x8_mode_flag = source->transform_8x8_mode_flag,
            .constrained_intra_pred_flag = source->constrained_intra_pred_flag,
            .pic_order_present_flag = source->pic_order_present_flag,
            .deblocking_filter_control_present_flag = source->deblocking_filter_control_present_flag,
            .redundant_pic_cnt_present_flag = source->redundant_pic_cnt_present_flag,
        },
    };
    VAIQMatrixBufferH264 matrices;
    memcpy(matrices.ScalingList4x4, source->WeightScale4x4, sizeof matrices.ScalingList4x4);
    memcpy(matrices.ScalingList8x8, source->WeightScale8x8, sizeof matrices.ScalingList8x8);
    const int references_minus1[] = {source->num_ref_idx_l0_active_minus1, source->num_ref_idx_l1_active_minus1};
    return write_h264_headers(stream, &translated, &matrices, references_minus1, slices);
}

static bool write_hevc(Bitstream *stream, const CUVIDHEVCPICPARAMS *source, const Bitstream *slices) {
    VAPictureParameterBufferHEVC translated = {
        .pic_width_in_luma_samples = source->pic_width_in_luma_samples,
        .pic_height_in_luma_samples = source->pic_height_in_luma_samples,
        .bit_depth_luma_minus8 = source->bit_depth_luma_minus8,
        .bit_depth_chroma_minus8 = source->bit_depth_chroma_minus8,
        .log2_max_pic_order_cnt_lsb_minus4 = source->log2_max_pic_order_cnt_lsb_minus4,
        .log2_min_luma_coding_block_size_minus3 = source->log2_min_luma_coding_block_size_minus3,
        .log2_diff_max_min_luma_coding_block_size = source->log2_diff_max_min_luma_coding_block_size,
        .log2_min_transform_block_size_minus2 = source->log2_min_transform_block_size_minus2,
        .log2_diff_max_min_transform_block_size = source->log2_diff_max_min_transform_block_size,
        .max_transform_hierarchy_depth_inter = source->max_transform_hierarchy_depth_inter,
        .max_transform_hierarchy_depth_intra = source->max_transform_hierarchy_depth_intra,
        .num_short_term_ref_pic_sets = source->num_short_term_ref_pic_sets,
        .num_extra_slice_header_bits = source->num_extra_slice_header_bits,
        .num_ref_idx_l0_default_active_minus1 = source->num_ref_idx_l0_default_active_minus1,
        .num_ref_idx_l1_default_active_minus1 = source->num_ref_idx_l1_default_active_minus1,
        .init_qp_minus26 = source->init_qp_minus26,
        .diff_cu_qp_delta_depth = source->diff_cu_qp_delta_depth,
        .pps_cb_qp_offset = source->pps_cb_qp_offset,
        .pps_cr_qp_offset = source->pps_cr_qp_offset,
        .pps_beta_offset_div2 = source->pps_beta_offset_div2,
        .pps_tc_offset_div2 = source->pps_tc_offset_div2,
        .log2_parallel_merge_level_minus2 = source->log2_parallel_merge_level_minus2,
        .pic_fields.bits = {
            .scaling_list_enabled_flag = source->scaling_list_enable_flag,
            .pcm_enabled_flag = source->pcm_enabled_flag,
            .tiles_enabled_flag = source->tiles_enabled_flag,
            .amp_enabled_flag = source->amp_enabled_flag,
            .strong_intra_smoothing_enabled_flag = source->strong_intra_smoothing_enabled_flag,
            .sign_data_hiding_enabled_flag = source->sign_data_hiding_enabled_flag,
            .constrained_intra_pred_flag = source->constrained_intra_pred_flag,
            .transform_skip_enabled_flag = source->transform_skip_enabled_flag,
            .cu_qp_delta_enabled_flag = source->cu_qp_delta_enabled_flag,
            .weighted_pred_flag = source->weighted_pred_flag,
            .weighted_bipred_flag = source->weighted_bipred_flag,
            .transquant_bypass_enabled_flag = source->transquant_bypass_enabled_flag,
            .entropy_coding_sync_enabled_flag = source->entropy_coding_sync_enabled_flag,
            .pps_loop_filter_across_slices_enabled_flag = source->loop_filter_across_slices_enabled_flag,
        },
        .slice_parsing_fields.bits = {
            .long_term_ref_pics_present_flag = source->long_term_ref_pics_present_flag,
            .sample_adaptive_offset_enabled_flag = source->sample_adaptive_offset_enabled_flag,
            .sps_temporal_mvp_enabled_flag = source->sps_temporal_mvp_enabled_flag,
            .dependent_slice_segments_enabled_flag = source->dependent_slice_segments_enabled_flag,
            .output_flag_present_flag = source->output_flag_present_flag,
            .cabac_init_present_flag = source->cabac_init_present_flag,
            .pps_slice_chroma_qp_offsets_present_flag = source->pps_slice_chroma_qp_offsets_present_flag,
            .deblocking_filter_override_enabled_flag = source->deblocking_filter_override_enabled_flag,
            .pps_disable_deblocking_filter_flag = source->pps_deblocking_filter_disabled_flag,
            .lists_modification_present_flag = source->lists_modification_present_flag,
            .slice_segment_header_extension_present_flag = source->slice_segment_header_extension_present_flag,
        },
    };
    return write_hevc_headers(stream, &translated, slices);
}

bool write_headers(Bitstream *stream, cudaVideoCodec codec, const CUVIDPICPARAMS *params, const Bitstream *slices) {
    if (codec == cudaVideoCodec_HEVC) return write_hevc(stream, &params->CodecSpecific.hevc, slices);
    return write_h264(stream, params, slices);
}
