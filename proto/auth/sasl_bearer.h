/* SPDX-License-Identifier: Apache-2.0 */
/* Initial responses of the SASL mechanisms that carry a token: OAUTHBEARER (RFC 7628) and
 * CISCO-VTG-TOKEN. Pure. */
#pragma once

#include "base/util/span.h"
#include "base/util/strbuf.h"

/* Both return 0 or ERR_INVALID. The name, which may be empty for OAUTHBEARER, is appended to
 * ret_name. *ret_token borrows from the message. */

/* gs2-header, then key=value pairs separated by 0x01, one of which is "auth=Bearer TOKEN". An
 * empty auth value, which requests the server's error report, gives an empty token. */
int sasl_bearer_oauth_parse(struct span message, struct strbuf *ret_name,
                            struct span *ret_token);

/* "userid=NAME" NUL "token=TOKEN" */
int sasl_bearer_vtg_parse(struct span message, struct strbuf *ret_name, struct span *ret_token);
