/* SPDX-License-Identifier: Apache-2.0 */
/* A GStreamer plugin with a camera that shows a blue picture, and a microphone that hears a
 * tone. call_parties.py builds it for Dino. */
#include <gst/gst.h>

#define PACKAGE "presenced"

static GType device_type;

/* Dino links new elements into its running pipeline, and starts them afterwards. A buffer
 * between these steps is refused as "flushing", which stops its source or queue for the rest of
 * the call. A busy machine widens that gap. With this probe, only the buffer is lost. */
static GstPadProbeReturn push_and_go_on(GstPad *pad, GstPadProbeInfo *info, gpointer data)
{
    g_autoptr(GstPad) peer = gst_pad_get_peer(pad);

    (void)data;
    if (!peer)
        return GST_PAD_PROBE_DROP;
    (void)gst_pad_chain(peer, GST_PAD_PROBE_INFO_BUFFER(info));
    return GST_PAD_PROBE_HANDLED;
}

static void protect(GstElement *element)
{
    g_autoptr(GstPad) pad = gst_element_get_static_pad(element, "src");

    gst_pad_add_probe(pad, GST_PAD_PROBE_TYPE_BUFFER, push_and_go_on, NULL, NULL);
}

static gboolean protect_queue(GSignalInvocationHint *hint, guint count, const GValue *values,
                              gpointer data)
{
    GstElement *added = g_value_get_object(&values[count - 1]);

    (void)hint, (void)data;
    if (g_str_equal(G_OBJECT_TYPE_NAME(added), "GstQueue"))
        protect(added);
    return TRUE;
}

static GstElement *device_create_element(GstDevice *device, const gchar *name)
{
    const gboolean is_camera = gst_device_has_classes(device, "Video");
    GstElement *source =
        gst_element_factory_make(is_camera ? "videotestsrc" : "audiotestsrc", name);

    g_object_set(source, "is-live", TRUE, NULL);
    if (is_camera)
        gst_util_set_object_arg(G_OBJECT(source), "pattern", "blue");
    protect(source);
    return source;
}

static void add_device(GstDeviceProvider *provider, const gchar *class, const gchar *format)
{
    g_autoptr(GstCaps) caps = gst_caps_from_string(format);
    g_autoptr(GstStructure) properties = gst_structure_new_empty("test");

    gst_device_provider_device_add(provider, g_object_new(device_type, "display-name", class,
                                                          "device-class", class, "caps", caps,
                                                          "properties", properties, NULL));
}

static gboolean provider_start(GstDeviceProvider *provider)
{
    const guint element_added = g_signal_lookup("element-added", GST_TYPE_BIN);

    g_signal_add_emission_hook(element_added, 0, protect_queue, NULL, NULL);
    add_device(provider, "Video/Source",
               "video/x-raw,format=YUY2,width=320,height=240,framerate=10/1");
    add_device(provider, "Audio/Source", "audio/x-raw,rate=48000,channels=1");
    return TRUE;
}

static void device_class_init(gpointer class, gpointer data)
{
    (void)data;
    ((GstDeviceClass *)class)->create_element = device_create_element;
}

static void provider_class_init(gpointer class, gpointer data)
{
    (void)data;
    ((GstDeviceProviderClass *)class)->start = provider_start;
    gst_device_provider_class_set_static_metadata(class, "Test devices", "Source/Audio/Video",
                                                  "Devices for tests", PACKAGE);
}

static gboolean plugin_init(GstPlugin *plugin)
{
    device_type =
        g_type_register_static_simple(GST_TYPE_DEVICE, "CallDevice", sizeof(GstDeviceClass),
                                      device_class_init, sizeof(GstDevice), NULL, 0);
    const GType provider = g_type_register_static_simple(
        GST_TYPE_DEVICE_PROVIDER, "CallDeviceProvider", sizeof(GstDeviceProviderClass),
        provider_class_init, sizeof(GstDeviceProvider), NULL, 0);
    return gst_device_provider_register(plugin, "calldevices", GST_RANK_PRIMARY, provider);
}

GST_PLUGIN_DEFINE(GST_VERSION_MAJOR, GST_VERSION_MINOR, calldevices, "Devices for tests",
                  plugin_init, "1", "Apache 2.0", PACKAGE, PACKAGE)
