/* SPDX-License-Identifier: Apache-2.0 */
/* Removes uploaded files (level 5): by command, or with the uploader's first message that links
 * them. A removed file is erased when its grace period is over. While a message is only hidden,
 * readers hide its files (read_upload.h), so an undo brings both back. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_FILE_LINKS_MAX = 100,   /* of one message that are looked at */
    APPLY_FILE_FINISH_MAX = 1000, /* IDs in one command */
    APPLY_FILE_SCAN_FIRST = 2000, /* files in the first step of the scan */
    APPLY_FILE_SCAN_STEP = 250,
    APPLY_FILE_GUEST_POSTS_MAX = 100, /* rooms whose guests get one file */
};

void apply_file_change(struct apply *a, const Store__UploadChange *c);

/* Has every node delete the erased files, and the peers their copies. */
void apply_file_note_erasure(struct apply *a);

/* The IDs of the files that a message links; none below level 5. */
struct apply_file_links {
    char **ids;
    size_t count;
};
struct apply_file_links apply_file_links(struct apply *a, ProtobufCBinaryData body);

/* Call it when the entry's message is stored. is_archived: an archive of a user or of a
 * persistent room has it. */
void apply_file_stored(struct apply *a, const Store__MessagePut *c, bool is_archived);

/* The same for a room with guests. They get those of its files that the sender may have. */
void apply_file_posted_to_guests(struct apply *a, const Store__MessagePut *c);

/* Call it when the entry's message is queued for a room of a peer. */
void apply_file_sent_to_peer(struct apply *a, const Store__MessagePut *c);

/* Call these before the message of that index gets its tombstone, or is deleted. */
void apply_file_retracted(struct apply *a, const Store__MessageRow *m, uint64_t index);
void apply_file_deleted(struct apply *a, const Store__MessageRow *m, uint64_t index);

/* From the peer that hosts the room. */
void apply_file_retracted_at_peer(struct apply *a, const Peering__RetractedFiles *retracted);

/* Call it when a backup has brought the message back. The files that were erased with it may
 * then be restored too. */
void apply_file_restored(struct apply *a, const Store__MessageRow *m, uint64_t index);

/* Before the switch to the present defaults, a file could outlast its message. The scan removes
 * those files, in steps. It looks at the slots that were granted before the index. */
void apply_file_begin_scan(struct apply *a, uint64_t before_index);
void apply_file_scan_step(struct apply *a);
