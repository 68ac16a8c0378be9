/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the photos of a directory's users (directory_profile.h).
 * Only changed photos are read into memory and written. Admin loop only. */
#pragma once

#include "cluster/services/ldap/ldap_sync.h"

enum ldap_photos_state {
    LDAP_PHOTOS_BUSY,
    LDAP_PHOTOS_FETCH, /* run ldap_image_fetch() on s->photos.batch before the next step */
    LDAP_PHOTOS_DONE,
};

enum ldap_photos_state ldap_photos_step(struct ldap_sync *s);

/* Removes the user's photo, if there is one. */
void ldap_photos_remove(struct ldap_sync *s, const Admin__EndUser *user);
