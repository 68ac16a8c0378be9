/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/users/cli_guest.h"

#include "admin/cli/core/cli_pages.h"
#include "admin/cli/core/cli_time.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/guest.rpc.h"

#define GUESTS_UNTIL_FLAG                                                                      \
    {"until", "TIME",                                                                          \
     "The guest's end date: a duration such as 30d, or a time such as 2027-01-31. Default: "   \
     "guests.default_days.",                                                                   \
     NULL}

static const struct cli_flag guests_invite_flags[] = {
    {"sponsor", "USER", "Who answers for the guest, and can extend the access.", NULL},
    GUESTS_UNTIL_FLAG,
    {"note", "TEXT", "Whom the link is for.", NULL},
    {0},
};

static const struct cli_flag guests_extend_flags[] = {GUESTS_UNTIL_FLAG, {0}};

static const struct cli_flag guests_update_flags[] = {
    {"sponsor", "USER", "The new sponsor.", NULL},
    {0},
};

static const struct cli_flag guests_list_flags[] = {
    {"sponsor", "USER", "Only this user's guests.", NULL},
    {"all", .help = "Also those without access."},
    {0},
};

static const struct cli_flag guests_invitations_flags[] = {
    {"sponsor", "USER", "Only this user's invitations.", NULL},
    {0},
};

static const char *guests_rooms(const Admin__Guest *guest, struct strbuf *text)
{
    for (size_t i = 0; i < guest->n_rooms; i++)
        strbuf_printf(text, "%s%.*s", i ? " " : "", (int)strcspn(guest->rooms[i], "@"),
                      guest->rooms[i]);
    return text->size ? text->data : "-";
}

static const char *guests_last_seen(const Admin__Guest *guest, char *buffer)
{
    if (guest->sessions)
        return "now";
    return guest->last_seen_us ? cli_output_time(buffer, guest->last_seen_us) : "never";
}

static void guests_rows(struct cli_table *table, const void *answer)
{
    const Admin__GuestList *page = answer;

    for (size_t i = 0; i < page->n_guests; i++) {
        const Admin__Guest *guest = page->guests[i];
        CLEANUP(strbuf_done) struct strbuf rooms = {0};
        char until[CLI_OUTPUT_CELL], seen[CLI_OUTPUT_CELL];
        cli_output_row(table, (const char *[]){guest->guest, guest->name, guest->state,
                                               guests_rooms(guest, &rooms),
                                               guest->sponsor[0] ? guest->sponsor : "-",
                                               cli_output_time(until, guest->until_us),
                                               guests_last_seen(guest, seen)});
    }
}

static int guests_run_list(struct cli_command *command)
{
    static const char *const headers[] = {"GUEST",   "NAME",  "STATE",    "ROOMS",
                                          "SPONSOR", "UNTIL", "LAST SEEN"};
    Admin__ListGuestsRequest request = ADMIN__LIST_GUESTS_REQUEST__INIT;

    request.room = UNCONST(command->arg_count ? command->args[0] : "");
    request.sponsor = cli_command_text(command, "sponsor");
    request.with_ended = cli_command_flag(command, "all") != NULL;
    return cli_pages_print(command,
                           &(struct cli_pages){CLI_PAGES_METHOD(GuestService_List, &request),
                                               .name = "guests", .headers = headers,
                                               .header_count = COUNT_OF(headers),
                                               .add_rows = guests_rows});
}

static int guests_run_show(struct cli_command *command)
{
    Admin__GuestRequest request = ADMIN__GUEST_REQUEST__INIT;
    CLEANUP(strbuf_done) struct strbuf rooms = {0};
    char time[CLI_OUTPUT_CELL];

    request.guest = UNCONST(command->args[0]);
    const Admin__Guest *guest = CLI_CALL(command, GuestService_Get, &request);
    if (!guest || cli_command_print(command, guest))
        return command->exit_code;
    cli_output_line("guest      %s", guest->guest);
    cli_output_line("name       %s", guest->name);
    cli_output_line("state      %s", guest->state);
    cli_output_line("rooms      %s", guests_rooms(guest, &rooms));
    cli_output_line("sponsor    %s", guest->sponsor[0] ? guest->sponsor : "-");
    cli_output_line("created    %s", cli_output_time(time, guest->created_us));
    cli_output_line("until      %s", cli_output_time(time, guest->until_us));
    if (guest->ended_us)
        cli_output_line("ended      %s", cli_output_time(time, guest->ended_us));
    cli_output_line("last seen  %s", guests_last_seen(guest, time));
    return command->exit_code;
}

static bool guests_has_sponsor(const char *sponsor)
{
    if (!sponsor[0])
        cli_output_error(NULL, "a guest needs a sponsor: --sponsor USER");
    return sponsor[0] != '\0';
}

static int guests_run_invite(struct cli_command *command)
{
    Admin__InviteGuestRequest request = ADMIN__INVITE_GUEST_REQUEST__INIT;
    char expires[CLI_OUTPUT_CELL], until[CLI_OUTPUT_CELL];

    request.room = UNCONST(command->args[0]);
    request.sponsor = cli_command_text(command, "sponsor");
    request.note = cli_command_text(command, "note");
    if (!guests_has_sponsor(request.sponsor) ||
        !cli_time_end(command, "until", &request.until_us))
        return CLI_EXIT_USAGE;
    const Admin__GuestInvitation *invitation = CLI_CALL(command, GuestService_Invite, &request);
    if (!invitation || cli_command_print(command, invitation))
        return command->exit_code;
    cli_output_line("%s", invitation->link);
    cli_output_line("invitation %s: pass this link on; it is not shown again", invitation->id);
    cli_output_line("it works once before %s, and admits a guest to %s until %s",
                    cli_output_time(expires, invitation->expires_us), invitation->room,
                    cli_output_time(until, invitation->until_us));
    return command->exit_code;
}

static int guests_print_terms(const struct cli_command *command, const Admin__Guest *guest)
{
    CLEANUP(strbuf_done) struct strbuf rooms = {0};
    char until[CLI_OUTPUT_CELL];

    if (!guest || cli_command_print(command, guest))
        return command->exit_code;
    cli_output_line("%s (%s) is a guest of %s until %s, in: %s", guest->guest, guest->name,
                    guest->sponsor, cli_output_time(until, guest->until_us),
                    guests_rooms(guest, &rooms));
    if (strcmp(guest->state, "disabled") == 0)
        cli_output_line("the account is disabled; see presencectl user enable");
    return command->exit_code;
}

static int guests_run_extend(struct cli_command *command)
{
    Admin__ExtendGuestRequest request = ADMIN__EXTEND_GUEST_REQUEST__INIT;

    request.guest = UNCONST(command->args[0]);
    if (!cli_time_end(command, "until", &request.until_us))
        return CLI_EXIT_USAGE;
    return guests_print_terms(command, CLI_CALL(command, GuestService_Extend, &request));
}

static int guests_run_update(struct cli_command *command)
{
    Admin__SetSponsorRequest request = ADMIN__SET_SPONSOR_REQUEST__INIT;

    request.guest = UNCONST(command->args[0]);
    request.sponsor = cli_command_text(command, "sponsor");
    if (!guests_has_sponsor(request.sponsor))
        return CLI_EXIT_USAGE;
    return guests_print_terms(command, CLI_CALL(command, GuestService_SetSponsor, &request));
}

static int guests_run_end(struct cli_command *command)
{
    Admin__GuestRequest request = ADMIN__GUEST_REQUEST__INIT;

    request.guest = UNCONST(command->args[0]);
    const int exit_code =
        cli_command_confirm(command, "permanently end the access of", request.guest);
    if (exit_code != 0)
        return exit_code;
    const Admin__Guest *guest = CLI_CALL(command, GuestService_End, &request);
    if (guest && !cli_command_print(command, guest))
        cli_output_line("the access of %s (%s) has ended", guest->guest, guest->name);
    return command->exit_code;
}

static int guests_run_invitations(struct cli_command *command)
{
    static const char *const headers[] = {"ID",      "ROOM",        "SPONSOR",
                                          "EXPIRES", "GUEST UNTIL", "NOTE"};
    Admin__ListGuestInvitationsRequest request = ADMIN__LIST_GUEST_INVITATIONS_REQUEST__INIT;

    request.room = UNCONST(command->arg_count ? command->args[0] : "");
    request.sponsor = cli_command_text(command, "sponsor");
    const Admin__GuestInvitationList *list =
        CLI_CALL(command, GuestService_ListInvitations, &request);
    if (!list || cli_command_print(command, list))
        return command->exit_code;
    struct cli_table *table = cli_output_table(headers, COUNT_OF(headers));
    for (size_t i = 0; i < list->n_invitations; i++) {
        const Admin__GuestInvitation *row = list->invitations[i];
        char expires[CLI_OUTPUT_CELL], until[CLI_OUTPUT_CELL];
        cli_output_row(table,
                       (const char *[]){row->id, row->room, row->sponsor,
                                        cli_output_time(expires, row->expires_us),
                                        cli_output_time(until, row->until_us), row->note});
    }
    cli_output_print(table);
    return command->exit_code;
}

static int guests_run_revoke(struct cli_command *command)
{
    Admin__RevokeGuestInvitationRequest request = ADMIN__REVOKE_GUEST_INVITATION_REQUEST__INIT;

    request.id = UNCONST(command->args[0]);
    const Admin__GuestInvitation *invitation = CLI_CALL(command, GuestService_Revoke, &request);
    if (invitation && !cli_command_print(command, invitation))
        cli_output_line("invitation %s to %s revoked", invitation->id, invitation->room);
    return command->exit_code;
}

static const struct cli_verb guests_verbs[] = {
    {"guest", "invite", "ROOM --sponsor USER [--until TIME] [--note TEXT]",
     "Make a link that admits one guest to a room.", 0, 1, 1, .run = guests_run_invite,
     .flags = guests_invite_flags},
    {"guest", "list", "[ROOM] [--sponsor USER] [--all]", "List the guests.", 0, 0, 1,
     .run = guests_run_list, .flags = guests_list_flags},
    {"guest", "show", "GUEST", "Show a guest's rooms, sponsor and end date.", 0, 1, 1,
     .run = guests_run_show},
    {"guest", "extend", "GUEST [--until TIME]", "Move the end date; lapsed access comes back.",
     0, 1, 1, .run = guests_run_extend, .flags = guests_extend_flags},
    {"guest", "update", "GUEST --sponsor USER",
     "Name another sponsor; lapsed access comes back.", 0, 1, 1, .run = guests_run_update,
     .flags = guests_update_flags},
    {"guest", "end", "GUEST [--yes]", "End a guest's access permanently.", CLI_OPTION_YES, 1, 1,
     .run = guests_run_end},
    {"guest", "invitations", "[ROOM] [--sponsor USER]",
     "List the links that can still be used.", 0, 0, 1, .run = guests_run_invitations,
     .flags = guests_invitations_flags},
    {"guest", "revoke", "ID", "Make an invitation's link useless.", 0, 1, 1,
     .run = guests_run_revoke},
};

const struct cli_verb_table cli_guest_verbs = CLI_VERBS(guests_verbs);
