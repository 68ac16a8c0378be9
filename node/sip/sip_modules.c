/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/sip_modules.h"

#include "node/sip/core/sip_sources.h"
#include "node/sip/core/sip_subscriber.h"
#include "node/sip/im/sip_delivery.h"
#include "node/sip/im/sip_pager.h"
#include "node/sip/phone/gateway_users.h"
#include "node/sip/phone/line_notifier.h"
#include "node/sip/phone/line_publish.h"
#include "node/sip/phone/publish_trunk.h"
#include "node/sip/presence/sip_publish.h"
#include "node/sip/presence/sip_subscribe.h"
#include "node/sip/registrar/sip_registrar.h"
#include "node/sip/sip_revocation.h"

const struct sip_module *const sip_modules[] = {
    &sip_sources_module,
    &sip_subscriber_module,
    &sip_registrar_module,
    &sip_publish_module,
    &sip_subscribe_module,
    &sip_pager_module,
    &sip_delivery_module,
    &sip_revocation_module,
    &gateway_users_module,
    &line_notifier_module,
    &line_publish_module,
    &publish_trunk_module,
    NULL,
};
