// Rebuilds an HEVC VPS, SPS and PPS (section 7.3.2) from the parsed parameters that a driver receives.
#include "standin.h"

typedef VAPictureParameterBufferHEVC Params;
enum { NAL_FIRST_IRAP = 16, NAL_VPS = 32, NAL_SPS, NAL_PPS };

static void write_nal_header(NalWriter *nal, int type) { put_bits(nal, 16, type << 9 | 1); }

static void write_profile_tier_level(NalWriter *nal) {
    put_bits(nal, 8, 2);        // Main 10 profile, which includes Main
    put_bits(nal, 32, 1 << 29); // compatibility flags
    put_bits(nal, 24, 0);       // 48 source and constraint flags
    put_bits(nal, 24, 0);
    put_bits(nal, 8, 186); // level 6.2
}

// GStreamer reorders the frames, so the decoder can output each one immediately.
static void write_ordering_info(NalWriter *nal) {
    put_flag(nal, true); // sub_layer_ordering_info_present_flag
    put_ue(nal, 15);     // max_dec_pic_buffering_minus1
    put_ue(nal, 0);      // max_num_reorder_pics
    put_ue(nal, 0);      // max_latency_increase_plus1
}

static void write_vps(NalWriter *nal) {
    write_nal_header(nal, NAL_VPS);
    put_bits(nal, 32, 0x0c01ffff); // id 0, one layer, one sub-layer
    write_profile_tier_level(nal);
    write_ordering_info(nal);
    put_bits(nal, 6, 0); // vps_max_layer_id
    put_ue(nal, 0);      // vps_num_layer_sets_minus1
    put_bits(nal, 2, 0); // no timing, no extension
}

static void write_sps(NalWriter *nal, const Params *params) {
    const typeof(params->pic_fields.bits) fields = params->pic_fields.bits;
    const typeof(params->slice_parsing_fields.bits) parsing = params->slice_parsing_fields.bits;
    write_nal_header(nal, NAL_SPS);
    put_bits(nal, 8, 1); // VPS 0, one sub-layer
    write_profile_tier_level(nal);
    put_ue(nal, 0); // sps_seq_parameter_set_id
    put_ue(nal, 1); // 4:2:0
    put_ue(nal, params->pic_width_in_luma_samples);
    put_ue(nal, params->pic_height_in_luma_samples);
    put_flag(nal, false); // conformance_window_flag
    put_ue(nal, params->bit_depth_luma_minus8);
    put_ue(nal, params->bit_depth_chroma_minus8);
    put_ue(nal, params->log2_max_pic_order_cnt_lsb_minus4);
    write_ordering_info(nal);
    put_ue(nal, params->log2_min_luma_coding_block_size_minus3);
    put_ue(nal, params->log2_diff_max_min_luma_coding_block_size);
    put_ue(nal, params->log2_min_transform_block_size_minus2);
    put_ue(nal, params->log2_diff_max_min_transform_block_size);
    put_ue(nal, params->max_transform_hierarchy_depth_inter);
    put_ue(nal, params->max_transform_hierarchy_depth_intra);
    put_flag(nal, false); // scaling_list_enabled_flag
    put_flag(nal, fields.amp_enabled_flag);
    put_flag(nal, parsing.sample_adaptive_offset_enabled_flag);
    put_flag(nal, false); // pcm_enabled_flag
    put_ue(nal, 0);       // num_short_term_ref_pic_sets
    put_flag(nal, false); // long_term_ref_pics_present_flag
    put_flag(nal, parsing.sps_temporal_mvp_enabled_flag);
    put_flag(nal, fields.strong_intra_smoothing_enabled_flag);
    put_bits(nal, 2, 0); // no VUI, no extension
}

static void write_pps(NalWriter *nal, const Params *params, uint32_t id) {
    const typeof(params->pic_fields.bits) fields = params->pic_fields.bits;
    const typeof(params->slice_parsing_fields.bits) parsing = params->slice_parsing_fields.bits;
    write_nal_header(nal, NAL_PPS);
    put_ue(nal, id);
    put_ue(nal, 0); // pps_seq_parameter_set_id
    put_flag(nal, parsing.dependent_slice_segments_enabled_flag);
    put_flag(nal, parsing.output_flag_present_flag);
    put_bits(nal, 3, params->num_extra_slice_header_bits);
    put_flag(nal, fields.sign_data_hiding_enabled_flag);
    put_flag(nal, parsing.cabac_init_present_flag);
    put_ue(nal, params->num_ref_idx_l0_default_active_minus1);
    put_ue(nal, params->num_ref_idx_l1_default_active_minus1);
    put_se(nal, params->init_qp_minus26);
    put_flag(nal, fields.constrained_intra_pred_flag);
    put_flag(nal, fields.transform_skip_enabled_flag);
    put_flag(nal, fields.cu_qp_delta_enabled_flag);
    if (fields.cu_qp_delta_enabled_flag) put_ue(nal, params->diff_cu_qp_delta_depth);
    put_se(nal, params->pps_cb_qp_offset);
    put_se(nal, params->pps_cr_qp_offset);
    put_flag(nal, parsing.pps_slice_chroma_qp_offsets_present_flag);
    put_flag(nal, fields.weighted_pred_flag);
    put_flag(nal, fields.weighted_bipred_flag);
    put_flag(nal, fields.transquant_bypass_enabled_flag);
    put_flag(nal, false); // tiles_enabled_flag
    put_flag(nal, fields.entropy_coding_sync_enabled_flag);
    put_flag(nal, fields.pps_loop_filter_across_slices_enabled_flag);
    put_flag(nal, true); // deblocking_filter_control_present_flag
    put_flag(nal, parsing.deblocking_filter_override_enabled_flag);
    put_flag(nal, parsing.pps_disable_deblocking_filter_flag);
    if (!parsing.pps_disable_deblocking_filter_flag) {
        put_se(nal, params->pps_beta_offset_div2);
        put_se(nal, params->pps_tc_offset_div2);
    }
    put_flag(nal, false); // pps_scaling_list_data_present_flag
    put_flag(nal, parsing.lists_modification_present_flag);
    put_ue(nal, params->log2_parallel_merge_level_minus2);
    put_flag(nal, parsing.slice_segment_header_extension_present_flag);
    put_flag(nal, false); // pps_extension_present_flag
}

// A driver doesn't receive the reference picture sets of the SPS. x265 uses none of these tools by default.
static bool is_supported(const Params *params) {
    const typeof(params->pic_fields.bits) fields = params->pic_fields.bits;
    return !params->num_short_term_ref_pic_sets && !params->slice_parsing_fields.bits.long_term_ref_pics_present_flag
        && !fields.scaling_list_enabled_flag && !fields.pcm_enabled_flag && !fields.tiles_enabled_flag;
}

bool write_hevc_headers(Bitstream *stream, const Params *params, const Bitstream *slices) {
    if (slices->size < 6 || !is_supported(params)) return false;
    // The PPS id follows the start code, the NAL unit header and one flag, or two flags in an IRAP frame.
    int bit_offset = 41 + (slices->data[3] >> 1 >= NAL_FIRST_IRAP);
    NalWriter nal = {0};
    write_vps(&nal);
    finish_nal(&nal, stream);
    write_sps(&nal, params);
    finish_nal(&nal, stream);
    write_pps(&nal, params, read_ue(slices, &bit_offset));
    finish_nal(&nal, stream);
    return true;
}
