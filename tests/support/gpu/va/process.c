// The video processor: crops, deinterlaces (bob), mirrors, rotates, scales, and converts between NV12 and P010.
#include "driver.h"

static void flip_horizontally(Component *component) {
    component->data += (component->width - 1) * component->step;
    component->step = -component->step;
}

static void flip_vertically(Component *component) {
    component->data += (component->height - 1) * component->pitch;
    component->pitch = -component->pitch;
}

static void rotate_clockwise(Component *component) {
    FFSWAP(int, component->width, component->height);
    FFSWAP(int, component->step, component->pitch);
    flip_horizontally(component);
}

static void select_field(Component *component, bool bottom) {
    if (bottom) component->data += component->pitch;
    component->pitch *= 2;
    component->height /= 2;
}

static Frame crop_to(Frame frame, const VARectangle *region) {
    return region ? crop_frame(frame, region->x, region->y, region->width, region->height) : frame;
}

VAStatus run_processor(const VAProcPipelineParameterBuffer *params, Surface *target) {
    const Surface *input = find_object(params->surface);
    if (!input) return VA_STATUS_ERROR_INVALID_SURFACE;
    Frame source = crop_to(input->frame, params->surface_region);
    // Deinterlacing is the only filter on offer.
    const Buffer *filter = params->num_filters ? find_object(params->filters[0]) : NULL;
    const VAProcFilterParameterBufferDeinterlacing *deinterlacing = filter ? (void *)filter->data : NULL;
    for (int i = 0; i < 3; i++) {
        Component *component = &source.components[i];
        if (deinterlacing) select_field(component, deinterlacing->flags & VA_DEINTERLACING_BOTTOM_FIELD);
        for (unsigned turn = 0; turn < params->rotation_state; turn++) rotate_clockwise(component);
        if (params->mirror_state & VA_MIRROR_HORIZONTAL) flip_horizontally(component);
        if (params->mirror_state & VA_MIRROR_VERTICAL) flip_vertically(component);
    }
    if (params->output_region && (params->output_region->x || params->output_region->y)) fill_black(target->frame);
    resample_frame(source, crop_to(target->frame, params->output_region));
    target->is_gpu_output = true;
    usage.processed++;
    return VA_STATUS_SUCCESS;
}

static VAStatus list_filters(VADriverContextP, VAContextID, VAProcFilterType *list, unsigned *count) {
    list[0] = VAProcFilterDeinterlacing;
    *count = 1;
    return VA_STATUS_SUCCESS;
}

static VAStatus get_filter_caps(VADriverContextP, VAContextID, VAProcFilterType type, void *caps, unsigned *count) {
    if (type != VAProcFilterDeinterlacing) return VA_STATUS_ERROR_UNSUPPORTED_FILTER;
    *(VAProcFilterCapDeinterlacing *)caps = (VAProcFilterCapDeinterlacing){.type = VAProcDeinterlacingBob};
    *count = 1;
    return VA_STATUS_SUCCESS;
}

static VAStatus get_pipeline_caps(VADriverContextP, VAContextID, VABufferID *, unsigned, VAProcPipelineCaps *caps) {
    static VAProcColorStandardType standards[] = {VAProcColorStandardBT601, VAProcColorStandardBT709,
                                                  VAProcColorStandardBT2020, VAProcColorStandardExplicit};
    *caps = (VAProcPipelineCaps){
        .input_color_standards = standards,
        .num_input_color_standards = COUNT(standards),
        .output_color_standards = standards,
        .num_output_color_standards = COUNT(standards),
        .rotation_flags = 1 << VA_ROTATION_NONE | 1 << VA_ROTATION_90 | 1 << VA_ROTATION_180 | 1 << VA_ROTATION_270,
        .mirror_flags = VA_MIRROR_HORIZONTAL | VA_MIRROR_VERTICAL,
    };
    return VA_STATUS_SUCCESS;
}

void install_processing(struct VADriverVTableVPP *table) {
    table->vaQueryVideoProcFilters = list_filters;
    table->vaQueryVideoProcFilterCaps = get_filter_caps;
    table->vaQueryVideoProcPipelineCaps = get_pipeline_caps;
}
