/* SPDX-License-Identifier: Apache-2.0 */
/* A GStreamer plugin with one camera, which shows a blue picture. call_parties.py builds it for
 * Dino. */
#include <gst/gst.h>

#define PACKAGE "presenced"

static GType camera_type;

static GstElement *camera_create_element(GstDevice *device, const gchar *name)
{
    GstElement *source = gst_element_factory_make("videotestsrc", name);

    (void)device;
    g_object_set(source, "is-live", TRUE, NULL);
    gst_util_set_object_arg(G_OBJECT(source), "pattern", "blue");
    return source;
}

static gboolean provider_start(GstDeviceProvider *provider)
{
    g_autoptr(GstCaps) caps =
        gst_caps_from_string("video/x-raw,format=YUY2,width=320,height=240,framerate=10/1");
    g_autoptr(GstStructure) properties = gst_structure_new_empty("camera");

    gst_device_provider_device_add(
        provider, g_object_new(camera_type, "display-name", "Blue", "device-class",
                               "Video/Source", "caps", caps, "properties", properties, NULL));
    return TRUE;
}

static void camera_class_init(gpointer class, gpointer data)
{
    (void)data;
    ((GstDeviceClass *)class)->create_element = camera_create_element;
}

static void provider_class_init(gpointer class, gpointer data)
{
    (void)data;
    ((GstDeviceProviderClass *)class)->start = provider_start;
    gst_device_provider_class_set_static_metadata(class, "Blue camera", "Source/Video",
                                                  "A camera for tests", PACKAGE);
}

static gboolean plugin_init(GstPlugin *plugin)
{
    camera_type =
        g_type_register_static_simple(GST_TYPE_DEVICE, "BlueCamera", sizeof(GstDeviceClass),
                                      camera_class_init, sizeof(GstDevice), NULL, 0);
    const GType provider = g_type_register_static_simple(
        GST_TYPE_DEVICE_PROVIDER, "BlueCameraProvider", sizeof(GstDeviceProviderClass),
        provider_class_init, sizeof(GstDeviceProvider), NULL, 0);
    return gst_device_provider_register(plugin, "bluecamera", GST_RANK_PRIMARY, provider);
}

GST_PLUGIN_DEFINE(GST_VERSION_MAJOR, GST_VERSION_MINOR, bluecamera, "A camera for tests",
                  plugin_init, "1", "Apache 2.0", PACKAGE, PACKAGE)
