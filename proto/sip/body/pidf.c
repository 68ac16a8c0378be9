/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/pidf.h"

#include <strings.h>
#include <time.h>

#include "proto/sip/body/pidf_rich.h"

/* Namespaces as bits, so that a rule can accept several. */
enum pidf_space {
    SPACE_PIDF = 1,
    SPACE_MODEL = 2,
    SPACE_RPID = 4, /* RFC 4480, its drafts, and Cisco's extensions */
    SPACE_CAPS = 8,
    SPACE_XMPP = 16,
};

enum pidf_basic { BASIC_UNKNOWN, BASIC_OPEN, BASIC_CLOSED };

struct pidf_word {
    const char *text;
    uint32_t bits;
};

static const struct pidf_word pidf_spaces[] = {
    {PIDF_NS, SPACE_PIDF},
    {PIDF_NS_RPID, SPACE_RPID},
    {PIDF_NS_DATA_MODEL, SPACE_MODEL},
    {PIDF_NS_OLD_RPID, SPACE_RPID},
    {PIDF_NS_CISCO, SPACE_RPID},
    {"urn:cisco:params:xml:ns:pidf:ext", SPACE_RPID},
    {"urn:ietf:params:xml:ns:pidf:ext", SPACE_RPID},
    {"urn:ietf:params:xml:ns:pidf:rpid:status", SPACE_RPID},
    {"urn:ietf:params:xml:ns:pidf:status:rpid-status", SPACE_RPID},
    {"urn:ietf:params:xml:ns:pidf:rpid:rpid-person", SPACE_RPID},
    {"urn:ietf:params:xml:ns:pidf:person", SPACE_MODEL},
    {PIDF_NS_CAPS, SPACE_CAPS},
    {PIDF_NS_OLD_CAPS, SPACE_CAPS},
    {PIDF_NS_XMPP, SPACE_XMPP},
    {0},
};

static const struct pidf_word pidf_activities[] = {
    {"on-the-phone", PRESENCE_STATE_ON_THE_PHONE},
    {"busy", PRESENCE_STATE_BUSY},
    {"away", PRESENCE_STATE_AWAY},
    {"available", PRESENCE_STATE_AVAILABLE},
    {"dnd", PRESENCE_STATE_DND},
    {"alerting", PRESENCE_STATE_ALERTING},
    {"meeting", PRESENCE_STATE_MEETING},
    {"appointment", PRESENCE_STATE_MEETING},
    {"presentation", PRESENCE_STATE_MEETING},
    {"performance", PRESENCE_STATE_BUSY},
    {"steering", PRESENCE_STATE_BUSY},
    {"worship", PRESENCE_STATE_BUSY},
    {"breakfast", PRESENCE_STATE_AWAY},
    {"lunch", PRESENCE_STATE_AWAY},
    {"dinner", PRESENCE_STATE_AWAY},
    {"meal", PRESENCE_STATE_AWAY},
    {"in-transit", PRESENCE_STATE_AWAY},
    {"travel", PRESENCE_STATE_AWAY},
    {"shopping", PRESENCE_STATE_AWAY},
    {"sleeping", PRESENCE_STATE_EXTENDED_AWAY},
    {"holiday", PRESENCE_STATE_EXTENDED_AWAY},
    {"vacation", PRESENCE_STATE_EXTENDED_AWAY},
    {"permanent-absence", PRESENCE_STATE_EXTENDED_AWAY},
    {0},
};

static const struct pidf_word pidf_shows[] = {
    {"away", PRESENCE_STATE_AWAY},
    {"chat", PRESENCE_STATE_CHAT},
    {"dnd", PRESENCE_STATE_DND},
    {"xa", PRESENCE_STATE_EXTENDED_AWAY},
    {0},
};

static const struct pidf_word pidf_capabilities[] = {
    {"audio", PRESENCE_STATE_AUDIO},
    {"video", PRESENCE_STATE_VIDEO},
    {"text", PRESENCE_STATE_TEXT},
    {"message", PRESENCE_STATE_TEXT},
    {0},
};

/* The parsed content of a tuple or a person. */
struct pidf_part {
    struct presence_state_tuple tuple;
    enum pidf_basic basic;
    uint32_t show;
};

static uint32_t pidf_lookup(const struct pidf_word *words, struct span text)
{
    while (words->text && !span_is(text, words->text))
        words++;
    return words->bits;
}

static bool pidf_is(const struct xml_node *element, const char *name, uint32_t spaces)
{
    return span_is(element->name, name) && (pidf_lookup(pidf_spaces, element->ns) & spaces);
}

static const struct xml_node *pidf_first(const struct xml_node *parent)
{
    return xml_node_child(parent, NULL, NULL);
}

static const struct xml_node *pidf_next(const struct xml_node *element)
{
    return xml_node_next(element, NULL, NULL);
}

/* ---- Values ----------------------------------------------------------------------------- */

/* RFC 3261, 25.1: qvalue. */
static void pidf_read_priority(struct span text, struct presence_state_tuple *tuple)
{
    uint32_t value = 0, weight = 1000;

    if (text.size == 0 || (text.size > 1 && text.ptr[1] != '.'))
        return;
    for (size_t i = 0; i < text.size; i += i == 0 ? 2 : 1, weight /= 10) {
        if (text.ptr[i] < '0' || text.ptr[i] > '9')
            return;
        value += (uint32_t)(text.ptr[i] - '0') * weight;
    }
    tuple->has_priority = value <= 1000;
    tuple->priority = tuple->has_priority ? value : 0;
}

/* RFC 3339, to the second; 0 for anything else. The text ends before a NUL. */
static uint64_t pidf_read_time(struct span text)
{
    struct tm time = {0}, zone = {0};
    const char *rest = strptime(text.ptr, "%Y-%m-%dT%H:%M:%S", &time);

    if (!rest || !strptime(rest + strspn(rest, ".0123456789"), "%z", &zone))
        return 0;
    const int64_t seconds = (int64_t)timegm(&time) - zone.tm_gmtoff;
    return seconds > 0 ? (uint64_t)seconds * 1000000 : 0;
}

/* The first note that has text wins. */
static void pidf_read_note(const struct xml_node *note, struct presence_state_tuple *tuple)
{
    if (tuple->note.size > 0)
        return;
    tuple->note = body_xml_text(note);
    tuple->lang = tuple->note.size > 0 ? xml_node_lang(note) : SPAN_NONE;
}

static void pidf_read_activities(const struct xml_node *activities, struct pidf_part *part)
{
    for (const struct xml_node *child = pidf_first(activities); child;
         child = pidf_next(child)) {
        if (pidf_lookup(pidf_spaces, child->ns) != SPACE_RPID)
            continue;
        if (span_is(child->name, "note") || span_is(child->name, "other"))
            pidf_read_note(child, &part->tuple);
        /* Jabber's phone-status and im-status, and the drafts of RPID, give it as text. */
        const bool is_text = span_is(child->name, "phone-status") ||
                             span_is(child->name, "im-status") ||
                             span_is(child->name, "activity");
        part->tuple.activities |=
            pidf_lookup(pidf_activities, is_text ? body_xml_text(child) : child->name);
    }
}

static void pidf_read_capabilities(const struct xml_node *servcaps, struct pidf_part *part)
{
    for (const struct xml_node *child = pidf_first(servcaps); child; child = pidf_next(child)) {
        const struct span value = body_xml_text(child);
        if (pidf_lookup(pidf_spaces, child->ns) == SPACE_CAPS &&
            (span_is(value, "true") || span_is(value, "1")))
            part->tuple.capabilities |= pidf_lookup(pidf_capabilities, child->name);
    }
}

static enum pidf_basic pidf_read_basic(struct span text)
{
    if (text.size == 4 && strncasecmp(text.ptr, "open", 4) == 0)
        return BASIC_OPEN;
    return text.size == 6 && strncasecmp(text.ptr, "closed", 6) == 0 ? BASIC_CLOSED
                                                                     : BASIC_UNKNOWN;
}

/* ---- Tuples and persons ----------------------------------------------------------------- */

/* The dialects put the same elements into a tuple, a person, or the status of either. */
static void pidf_read_element(const struct xml_node *element, struct pidf_part *part)
{
    const uint32_t any = SPACE_PIDF | SPACE_MODEL | SPACE_RPID;
    struct presence_state_tuple *tuple = &part->tuple;

    if (pidf_is(element, "basic", any)) {
        part->basic = pidf_read_basic(body_xml_text(element));
    } else if (pidf_is(element, "activities", SPACE_RPID)) {
        pidf_read_activities(element, part);
    } else if (pidf_is(element, "note", any)) {
        pidf_read_note(element, tuple);
    } else if (pidf_is(element, "contact", SPACE_PIDF)) {
        tuple->contact = body_xml_text(element);
        pidf_read_priority(xml_node_attr(element, "priority"), tuple);
    } else if (pidf_is(element, "timestamp", any)) {
        tuple->stamp_us = pidf_read_time(body_xml_text(element));
    } else if (pidf_is(element, "servcaps", SPACE_CAPS)) {
        pidf_read_capabilities(element, part);
    } else if (pidf_is(element, "user-input", SPACE_RPID)) {
        tuple->activities |= span_is(body_xml_text(element), "idle") ? PRESENCE_STATE_IDLE : 0;
    } else if (pidf_is(element, "show", SPACE_XMPP)) {
        part->show = pidf_lookup(pidf_shows, body_xml_text(element));
    }
}

static void pidf_read_part(const struct xml_node *element, struct pidf_part *part)
{
    for (const struct xml_node *child = pidf_first(element); child; child = pidf_next(child)) {
        if (!pidf_is(child, "status", SPACE_PIDF | SPACE_MODEL | SPACE_RPID)) {
            pidf_read_element(child, part);
            continue;
        }
        for (const struct xml_node *inner = pidf_first(child); inner;
             inner = pidf_next(inner)) {
            pidf_read_element(inner, part);
        }
    }
}

/* RFC 8048, 6.3: the prefix "ID-" only makes an XML ID of a resource. */
static struct span pidf_tuple_id(const struct xml_node *tuple)
{
    const struct span id = xml_node_attr(tuple, "id");
    if (id.size == 0)
        return SPAN("tuple");
    return id.size > 3 && span_has_prefix(id, SPAN("ID-")) ? span_from(id, 3) : id;
}

/* Without a basic status of its own, a tuple is open if the person is, or has an activity. */
static struct presence_state_tuple pidf_finish_tuple(const struct pidf_part *part,
                                                     const struct pidf_part *person)
{
    struct presence_state_tuple tuple = part->tuple;
    const enum pidf_basic basic = part->basic ? part->basic : person->basic;

    tuple.activities |= part->show;
    tuple.is_open = basic ? basic == BASIC_OPEN : tuple.activities || person->tuple.activities;
    return tuple;
}

/* RPID has no equivalent of XMPP's "xa" and "dnd", so a single tuple's <show/> refines the
 * person's activities. */
static uint32_t pidf_person_activities(const struct pidf_part *person, bool has_person,
                                       const struct pidf_part *parts, size_t count)
{
    uint32_t activities = person->tuple.activities;

    for (size_t i = 0; i < count && (!has_person || count == 1); i++)
        activities |= parts[i].tuple.activities | parts[i].show;
    return activities;
}

void pidf_read_root(const struct xml_node *root, struct arena *arena,
                    struct pidf_document *ret_document)
{
    struct pidf_part parts[PRESENCE_STATE_TUPLES_MAX], person = {0};
    bool has_person = false;
    size_t count = 0;

    *ret_document = (struct pidf_document){.entity = SPAN("")};
    for (const struct xml_node *child = pidf_first(root); child; child = pidf_next(child)) {
        if (pidf_is(child, "tuple", SPACE_PIDF) && count < PRESENCE_STATE_TUPLES_MAX) {
            parts[count] = (struct pidf_part){.tuple.id = pidf_tuple_id(child)};
            pidf_read_part(child, &parts[count++]);
        } else if (pidf_is(child, "person", SPACE_MODEL | SPACE_RPID)) {
            has_person = true;
            pidf_read_part(child, &person);
        } else if (pidf_is(child, "note", SPACE_PIDF)) {
            pidf_read_note(child, &person.tuple);
        }
    }
    if (count == 0 && has_person)
        parts[count++] = (struct pidf_part){.tuple.id = SPAN("person")};
    struct presence_state_tuple *tuples = arena_zeroed(arena, count * sizeof(*tuples));
    for (size_t i = 0; i < count; i++)
        tuples[i] = pidf_finish_tuple(&parts[i], &person);
    if (!span_is_none(xml_node_attr(root, "entity")))
        ret_document->entity = xml_node_attr(root, "entity");
    ret_document->fields = (struct presence_state){
        .activities = pidf_person_activities(&person, has_person, parts, count),
        .note = person.tuple.note,
        .lang = person.tuple.lang,
        .tuples = tuples,
        .tuple_count = count};
    pidf_rich_read(root, person.tuple.activities, arena, &ret_document->fields, tuples);
}

int pidf_parse(struct xml_document_parser *parser, struct span body, struct arena *arena,
               struct pidf_document *ret_document)
{
    struct xml_node *root = NULL;

    *ret_document = (struct pidf_document){.entity = SPAN("")};
    const int rc =
        body_xml_root(parser, body, "presence", PIDF_NS, arena, &root, &ret_document->error);
    if (rc >= 0)
        pidf_read_root(root, arena, ret_document);
    return rc < 0 ? rc : 0;
}
