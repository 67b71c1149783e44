// libgudev and libva-drm: lists the render nodes, and opens a display that loads the stand-in driver.
#include "../common/standin.h"

#include <glib-object.h>
#include <va/va_backend.h>

enum { FIRST_RENDER_NODE = 128 };

GObject *g_udev_client_new(const char **) { return g_object_new(G_TYPE_OBJECT, NULL); }

GList *g_udev_client_query_by_subsystem(GObject *, const char *subsystem) {
    GList *devices = NULL;
    int count = strcmp(subsystem, "drm") ? 0 : setting("devices", 1);
    for (int i = 0; i < count; i++) {
        GObject *device = g_object_new(G_TYPE_OBJECT, NULL);
        g_object_set_data_full(device, "path", g_strdup_printf("/dev/dri/renderD%d", FIRST_RENDER_NODE + i), g_free);
        devices = g_list_append(devices, device);
    }
    return devices;
}

const char *g_udev_device_get_device_file(GObject *device) { return g_object_get_data(device, "path"); }

const char *g_udev_device_get_name(GObject *device) { return strrchr(g_udev_device_get_device_file(device), '/') + 1; }

// GStreamer's OpenGL library, which the nvcodec plug-in loads, needs these. It finds no display through them.
GType g_udev_device_get_type(void) { return G_TYPE_OBJECT; }

GObject *g_udev_enumerator_new(GObject *) { return g_object_new(G_TYPE_OBJECT, NULL); }

GObject *g_udev_enumerator_add_match_subsystem(GObject *enumerator, const char *) { return enumerator; }

GList *g_udev_enumerator_execute(GObject *) { return NULL; }

// These two replace functions of libdrm, which would fail on a file that is not a DRM device.
void *drmGetVersion(int) {
    static struct {
        int major, minor, patch, name_length;
        const char *name;
        char unused[64];
    } version = {.name = "standin"};
    return &version;
}

void drmFreeVersion(void *) {}

// libva exports these for its back ends, without a public header.
VADisplayContextP va_newDisplayContext(void);
VADriverContextP va_newDriverContext(VADisplayContextP display);

static int is_valid(VADisplayContextP) { return 1; }

static void close_display(VADisplayContextP display) {
    free(display->pDriverContext);
    free(display);
}

static VAStatus get_driver_name(VADisplayContextP, char **name) {
    *name = strdup("standin");
    return VA_STATUS_SUCCESS;
}

static VAStatus get_driver_names(VADisplayContextP display, char **names, unsigned *count) {
    *count = 1;
    return get_driver_name(display, names);
}

VADisplay vaGetDisplayDRM(int) {
    VADisplayContextP display = va_newDisplayContext();
    display->vaIsValid = is_valid;
    display->vaDestroy = close_display;
    display->vaGetDriverName = get_driver_name;
    // Newer versions of libva call vaGetDriverNames, which is still a reserved member in 2.17.
    void *callback = get_driver_names;
    size_t offset = offsetof(struct VADisplayContext, vaGetDriverNameByIndex) + sizeof callback;
    memcpy((char *)display + offset, &callback, sizeof callback);
    va_newDriverContext(display)->display_type = VA_DISPLAY_DRM_RENDERNODES;
    return display;
}
