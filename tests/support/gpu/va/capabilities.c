// Reports the supported profiles, formats and sizes, and creates configurations.
#include "driver.h"

static const VAProfile PROFILES[] = {VAProfileH264ConstrainedBaseline, VAProfileH264Main, VAProfileH264High,
                                     VAProfileHEVCMain, VAProfileHEVCMain10, VAProfileNone};

bool is_hevc(VAProfile profile) { return profile == VAProfileHEVCMain || profile == VAProfileHEVCMain10; }

static bool is_h264(VAProfile profile) {
    return profile == VAProfileH264ConstrainedBaseline || profile == VAProfileH264Main || profile == VAProfileH264High;
}

static bool is_supported(VAProfile profile, VAEntrypoint entrypoint) {
    switch (entrypoint) {
    case VAEntrypointVLD: return setting("decoder", 1) && (is_h264(profile) || (is_hevc(profile) && setting("hevc", 1)));
    case VAEntrypointEncSlice: return is_h264(profile);
    case VAEntrypointVideoProc: return profile == VAProfileNone;
    default: return false;
    }
}

static bool has_10_bits(VAProfile profile) { return profile == VAProfileHEVCMain10 || profile == VAProfileNone; }

static unsigned render_formats(VAProfile profile) {
    return VA_RT_FORMAT_YUV420 | (has_10_bits(profile) ? VA_RT_FORMAT_YUV420_10 : 0);
}

int max_size(Config config) {
    if (config.entrypoint == VAEntrypointVLD) return setting("max_decode_size", is_hevc(config.profile) ? 8192 : 4096);
    return config.entrypoint == VAEntrypointEncSlice ? MAX_ENCODE_SIZE : MAX_PROCESS_SIZE;
}

static VAStatus list_profiles(VADriverContextP, VAProfile *list, int *count) {
    memcpy(list, PROFILES, sizeof PROFILES);
    *count = COUNT(PROFILES);
    return VA_STATUS_SUCCESS;
}

static VAStatus list_entrypoints(VADriverContextP, VAProfile profile, VAEntrypoint *list, int *count) {
    const VAEntrypoint all[] = {VAEntrypointVLD, VAEntrypointEncSlice, VAEntrypointVideoProc};
    *count = 0;
    for (size_t i = 0; i < COUNT(all); i++)
        if (is_supported(profile, all[i])) list[(*count)++] = all[i];
    return VA_STATUS_SUCCESS;
}

static unsigned attribute_value(Config config, VAConfigAttribType type) {
    switch (type) {
    case VAConfigAttribRTFormat: return render_formats(config.profile);
    case VAConfigAttribRateControl: return VA_RC_CQP | VA_RC_CBR | VA_RC_VBR;
    case VAConfigAttribEncPackedHeaders: return VA_ENC_PACKED_HEADER_NONE;
    case VAConfigAttribEncMaxRefFrames: return 1 << 16 | 3; // one in list 1, three in list 0
    case VAConfigAttribEncMaxSlices: return 1;
    case VAConfigAttribEncQualityRange: return 7;
    case VAConfigAttribMaxPictureWidth:
    case VAConfigAttribMaxPictureHeight: return max_size(config);
    default: return VA_ATTRIB_NOT_SUPPORTED;
    }
}

static VAStatus get_attributes(VADriverContextP, VAProfile profile, VAEntrypoint entrypoint, VAConfigAttrib *list,
                               int count) {
    for (int i = 0; i < count; i++) list[i].value = attribute_value((Config){profile, entrypoint}, list[i].type);
    return VA_STATUS_SUCCESS;
}

static VAStatus create_config(VADriverContextP, VAProfile profile, VAEntrypoint entrypoint, VAConfigAttrib *, int,
                              VAConfigID *id) {
    if (!is_supported(profile, entrypoint)) return VA_STATUS_ERROR_UNSUPPORTED_ENTRYPOINT;
    *(Config *)create_object(sizeof(Config), id) = (Config){profile, entrypoint};
    return VA_STATUS_SUCCESS;
}

static VAStatus destroy_config(VADriverContextP, VAConfigID id) {
    destroy_object(id);
    return VA_STATUS_SUCCESS;
}

static VAStatus query_config(VADriverContextP, VAConfigID id, VAProfile *profile, VAEntrypoint *entrypoint,
                             VAConfigAttrib *list, int *count) {
    const Config *config = find_object(id);
    *profile = config->profile;
    *entrypoint = config->entrypoint;
    list[0] = (VAConfigAttrib){VAConfigAttribRTFormat, render_formats(config->profile)};
    *count = 1;
    return VA_STATUS_SUCCESS;
}

static VAStatus list_surface_attributes(VADriverContextP, VAConfigID id, VASurfaceAttrib *list, unsigned *count) {
    const Config *config = find_object(id);
    const int all[][2] = {
        {VASurfaceAttribMinWidth, 32},
        {VASurfaceAttribMinHeight, 32},
        {VASurfaceAttribMaxWidth, max_size(*config)},
        {VASurfaceAttribMaxHeight, max_size(*config)},
        {VASurfaceAttribMemoryType, VA_SURFACE_ATTRIB_MEM_TYPE_VA},
        {VASurfaceAttribPixelFormat, VA_FOURCC_NV12},
        {VASurfaceAttribPixelFormat, VA_FOURCC_P010},
    };
    *count = COUNT(all) - !has_10_bits(config->profile);
    for (unsigned i = 0; list && i < *count; i++)
        list[i] = (VASurfaceAttrib){all[i][0], VA_SURFACE_ATTRIB_GETTABLE, {VAGenericValueTypeInteger, {.i = all[i][1]}}};
    return VA_STATUS_SUCCESS;
}

void install_capabilities(struct VADriverVTable *table) {
    table->vaQueryConfigProfiles = list_profiles;
    table->vaQueryConfigEntrypoints = list_entrypoints;
    table->vaGetConfigAttributes = get_attributes;
    table->vaCreateConfig = create_config;
    table->vaDestroyConfig = destroy_config;
    table->vaQueryConfigAttributes = query_config;
    table->vaQuerySurfaceAttributes = list_surface_attributes;
}
