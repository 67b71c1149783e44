// libnvrtc and libcuda: imitates the scaling and conversion kernel of GStreamer 1.22.
//
// The compiler returns the source code unchanged, and the loader reads the kernel's parameters from that text.
#include "nvidia.h"

int nvrtcCreateProgram(char **program, const char *source) {
    // GStreamer then omits the same elements as it does when the library is missing.
    if (!setting("nvrtc", 1)) return NOT_SUPPORTED;
    *program = strdup(source);
    return OK;
}

int nvrtcDestroyProgram(char **program) {
    free(*program);
    return OK;
}

int nvrtcGetPTXSize(const char *program, size_t *size) {
    *size = strlen(program) + 1;
    return OK;
}

int nvrtcGetPTX(const char *program, char *ptx) {
    strcpy(ptx, program);
    return OK;
}

SUCCEEDS(nvrtcCompileProgram)
SUCCEEDS(nvrtcGetProgramLog)
UNSUPPORTED(nvrtcGetProgramLogSize)

// CUDA normalises samples, so 65535 corresponds to 255.
enum { P010_NORMALISED = UINT16_MAX };

typedef struct {
    int width, height, left, top, view_width, view_height;
    // The full scale of a source that has two bytes per sample.
    int wide_source_scale;
    int target_scale;
    bool planar_target;
    // The conversion between full and limited range, for normalised Y, Cb and Cr.
    double gains[3], offsets[3];
} Kernel;

static int constant(const char *source, const char *name) {
    char declaration[64];
    snprintf(declaration, sizeof declaration, "__constant__ int %s = ", name);
    const char *found = strstr(source, declaration);
    return found ? atoi(found + strlen(declaration)) : 0;
}

// The matrix consists of three rows followed by the offsets. Between YCbCr formats, only its diagonal is used.
static void read_range_conversion(Kernel *kernel, const char *source) {
    char *text = strstr(source, "TO_YUV_MATRIX = ");
    double values[4][3];
    for (int i = 0; i < 12; i++) values[i / 3][i % 3] = strtod(strpbrk(text, "-0123456789"), &text);
    for (int i = 0; i < 3; i++) {
        kernel->gains[i] = values[i][i];
        kernel->offsets[i] = values[3][i];
    }
}

int cuModuleLoadData(Kernel **module, const char *source) {
    const char *body = strstr(source, "KernelMain(");
    if (!body || !constant(source, "WIDTH")) return NOT_SUPPORTED;
    bool reads_10_bits = strstr(body, "sample_yuv_planar_10bits (");
    bool reads_yuv = reads_10_bits || strstr(body, "sample_yuv_planar (") || strstr(body, "sample_semi_planar (");
    bool writes_p010 = strstr(body, "write_p010 ("), writes_i420 = strstr(body, "write_i420 (");
    if (!reads_yuv || !(writes_p010 || writes_i420 || strstr(body, "write_nv12 ("))) return NOT_SUPPORTED;
    *module = malloc(sizeof(Kernel));
    **module = (Kernel){
        .width = constant(source, "WIDTH"),
        .height = constant(source, "HEIGHT"),
        .left = constant(source, "LEFT"),
        .top = constant(source, "TOP"),
        .view_width = constant(source, "VIEW_WIDTH"),
        .view_height = constant(source, "VIEW_HEIGHT"),
        .wide_source_scale = reads_10_bits ? 1 << 10 : P010_NORMALISED,
        .target_scale = writes_p010 ? P010_NORMALISED : 255,
        .planar_target = writes_i420,
        .gains = {1, 1, 1},
    };
    if (!strstr(body, "yuv = color_space_identity")) read_range_conversion(*module, source);
    return OK;
}

int cuModuleUnload(Kernel *module) {
    free(module);
    return OK;
}

int cuModuleGetFunction(Kernel **function, Kernel *module, const char *) {
    *function = module;
    return OK;
}

typedef CUDA_RESOURCE_DESC Texture;

int cuTexObjectCreate(Texture **texture, const CUDA_RESOURCE_DESC *resource, const void *, const void *) {
    *texture = malloc(sizeof(Texture));
    **texture = *resource;
    return OK;
}

int cuTexObjectDestroy(Texture *texture) {
    free(texture);
    return OK;
}

static Component texture_channel(const Kernel *kernel, const Texture *texture, int channel) {
    const typeof(texture->res.pitch2D) plane = texture->res.pitch2D;
    int size = plane.format == CU_AD_FORMAT_UNSIGNED_INT16 ? 2 : 1;
    return (Component){(uint8_t *)plane.devPtr + channel * size, plane.width, plane.height, plane.pitchInBytes,
                       plane.numChannels * size, size == 2 ? kernel->wide_source_scale : 255};
}

int cuLaunchKernel(const Kernel *kernel, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned, unsigned, void *,
                   void **arguments, void **) {
    DRIVER_TIME;
    // The arguments are four textures, four target planes and two pitches.
    const Texture *textures[3];
    uint8_t *planes[3];
    for (int i = 0; i < 3; i++) {
        textures[i] = *(Texture **)arguments[i];
        planes[i] = *(uint8_t **)arguments[4 + i];
    }
    Frame source = {{
        texture_channel(kernel, textures[0], 0),
        texture_channel(kernel, textures[1], 0),
        textures[2] ? texture_channel(kernel, textures[2], 0) : texture_channel(kernel, textures[1], 1),
    }};
    Frame target = semi_planar_frame(planes[0], planes[1], *(int *)arguments[8], kernel->width, kernel->height,
                                     kernel->target_scale);
    for (int i = 1; kernel->planar_target && i < 3; i++) {
        target.components[i].data = planes[i];
        target.components[i].pitch = *(int *)arguments[9];
        target.components[i].step = 1;
    }
    if (kernel->view_width != kernel->width || kernel->view_height != kernel->height) fill_black(target);
    target = crop_frame(target, kernel->left, kernel->top, kernel->view_width, kernel->view_height);
    // The real kernel also rounds down, which makes its output slightly darker.
    for (int i = 0; i < 3; i++)
        resample_component(source.components[i], target.components[i], kernel->gains[i],
                           kernel->offsets[i] * kernel->target_scale);
    usage.processed++;
    return OK;
}
