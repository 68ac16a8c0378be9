/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "admin/cli/cli_verbs.h"
#include "admin/cli/core/cli_pages.h"
#include "base/util/cleanup.h"
#include "presenced/admin/v1/admin.pb-c.h"

#define SERVICE "/presenced.admin.v1.RoomService/"

enum { ROOM_PAGE_SIZE = 500 };

/* ---- room list -------------------------------------------------------------------------- */

/* Lists the room's properties, such as "members only, moderated". */
static const char *room_kind(const Presenced__Admin__V1__Room *room, struct strbuf *text)
{
    const struct {
        bool is_so;
        const char *word;
    } words[] = {
        {room->is_locked, "locked"},       {!room->is_persistent, "temporary"},
        {room->is_hidden, "hidden"},       {room->is_members_only, "members only"},
        {room->is_moderated, "moderated"}, {room->has_password, "password"},
    };

    strbuf_clear(text);
    strbuf_add_text(text, "");
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (words[i].is_so)
            strbuf_printf(text, "%s%s", text->size ? ", " : "", words[i].word);
    return text->data;
}

static void room_rows(struct cli_table *table, const void *answer)
{
    const Presenced__Admin__V1__ListRoomsResponse *page = answer;
    CLEANUP(strbuf_done) struct strbuf kind = {0};

    for (size_t i = 0; i < page->n_rooms; i++) {
        const Presenced__Admin__V1__Room *room = page->rooms[i];
        char text[3][CLI_OUTPUT_CELL];
        const char *cells[] = {
            room->room,
            room->name,
            cli_output_number(text[0], room->occupants),
            cli_output_number(text[1], room->affiliations),
            room_kind(room, &kind),
            cli_output_time(text[2], room->created_us),
        };
        cli_output_row(table, cells);
    }
}

int cli_room_list(struct cli_command *command)
{
    static const char *const headers[] = {"ROOM",          "NAME", ">INSIDE",
                                          ">AFFILIATIONS", "KIND", "CREATED"};
    Presenced__Admin__V1__ListRoomsRequest request =
        PRESENCED__ADMIN__V1__LIST_ROOMS_REQUEST__INIT;

    request.page_size = ROOM_PAGE_SIZE;
    return cli_pages_print(
        command,
        &(struct cli_pages){.path = SERVICE "List",
                            .request = &request.base,
                            .answer = &presenced__admin__v1__list_rooms_response__descriptor,
                            .name = "rooms",
                            .headers = headers,
                            .header_count = 6,
                            .add_rows = room_rows});
}

/* ---- room show, room add, room affiliate ------------------------------------------------ */

static void room_print(const Presenced__Admin__V1__Room *room)
{
    static const char *const members[] = {"USER", "AFFILIATION", "NICK"};
    static const char *const inside[] = {"NICK", "ROLE", "ADDRESS"};
    CLEANUP(strbuf_done) struct strbuf kind = {0};

    cli_output_line("%s%s%s", room->room, room->name[0] ? ": " : "", room->name);
    (void)puts(room_kind(room, &kind));
    struct cli_table *table = cli_output_table(members, 3);
    for (size_t i = 0; i < room->n_members; i++) {
        const Presenced__Admin__V1__RoomMember *m = room->members[i];
        cli_output_row(table, (const char *[]){m->user, m->affiliation, m->nick});
    }
    cli_output_print(table);
    (void)putchar('\n');
    table = cli_output_table(inside, 3);
    for (size_t i = 0; i < room->n_inside; i++) {
        const Presenced__Admin__V1__RoomOccupant *o = room->inside[i];
        cli_output_row(table, (const char *[]){o->nick, o->role, o->address});
    }
    cli_output_print(table);
}

/* Calls a method that answers with the room, and shows it. */
static int room_call(struct cli_command *command, const char *path,
                     const ProtobufCMessage *request)
{
    int exit_code = CLI_EXIT_OK;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__Room *room = cli_command_call(
        command, path, request, &presenced__admin__v1__room__descriptor, &exit_code);

    if (room && !cli_command_print(command, room))
        room_print(room);
    return exit_code;
}

int cli_room_show(struct cli_command *command)
{
    Presenced__Admin__V1__GetRoomRequest request = PRESENCED__ADMIN__V1__GET_ROOM_REQUEST__INIT;

    request.room = (char *)(uintptr_t)command->args[0];
    return room_call(command, SERVICE "Get", &request.base);
}

int cli_room_add(struct cli_command *command)
{
    Presenced__Admin__V1__CreateRoomRequest request =
        PRESENCED__ADMIN__V1__CREATE_ROOM_REQUEST__INIT;

    request.room = (char *)(uintptr_t)command->args[0];
    request.owner = (char *)(uintptr_t)command->args[1];
    return room_call(command, SERVICE "Create", &request.base);
}

int cli_room_affiliate(struct cli_command *command)
{
    Presenced__Admin__V1__AffiliateRequest request =
        PRESENCED__ADMIN__V1__AFFILIATE_REQUEST__INIT;

    request.room = (char *)(uintptr_t)command->args[0];
    request.user = (char *)(uintptr_t)command->args[1];
    request.affiliation = (char *)(uintptr_t)command->args[2];
    return room_call(command, SERVICE "Affiliate", &request.base);
}

/* ---- room destroy ----------------------------------------------------------------------- */

int cli_room_destroy(struct cli_command *command)
{
    const char *name = command->args[0];
    const int refused = cli_command_confirm(command, "destroy room", name);
    if (refused != 0)
        return refused;
    Presenced__Admin__V1__DestroyRoomRequest request =
        PRESENCED__ADMIN__V1__DESTROY_ROOM_REQUEST__INIT;
    request.room = (char *)(uintptr_t)name;
    int exit_code = CLI_EXIT_OK;
    CLEANUP(cli_command_release)
    Presenced__Admin__V1__DestroyRoomResponse *answer =
        cli_command_call(command, SERVICE "Destroy", &request.base,
                         &presenced__admin__v1__destroy_room_response__descriptor, &exit_code);
    if (answer && !cli_command_print(command, answer))
        (void)printf("room %s destroyed\n", name);
    return exit_code;
}
