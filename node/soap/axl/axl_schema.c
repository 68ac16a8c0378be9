/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_schema.h"

static const char schema_lists[] =
    "accessControlGroupInfo addDns associatedCapfProfiles associatedDevices "
    "associatedGroups associatedHeadsets associatedRemoteDestinationProfiles "
    "associatedTodAccess ctiControlledDeviceProfiles customUserFields destinations "
    "directoryURIs extensionsInfo lineAppearanceAssociationForPresences members "
    "phoneProfiles presenceGroups servers serviceProfileInfos userRoles ";

/* The schema does not allow an empty boolean. */
static const char schema_flags[] =
    "aarKeepCallHistory aarVoiceMailEnabled acceptInboundRdnis acceptOutOfDialogRefer "
    "acceptOutboundRdnis acceptPresenceSubscription acceptUnsolicitedNotification "
    "addLocalRoutePartition advertiseGloballyIls allowCTIControl allowCtiControlFlag "
    "allowReplaceHeader applyMask applyPoolList destAddrIsSrv enable "
    "enableCiscoRecordingQsigTunneling enableCti enableEMCC enableEmcc "
    "enableMobileVoiceAccess enableMobility enableQsigUtf8 enableUserToHostConferenceNow "
    "enabled forwardToVoiceMail isAnonymous isPaiEnabled isRpidEnabled isStandard isUrgent "
    "mtpRequired parkMonForwardNoRetrieveIntVmEnabled parkMonForwardNoRetrieveVmEnabled "
    "pathReplacementSupport patternUrgency pinCredDoesNotExpire "
    "pinCredLockedByAdministrator pinCredTimeChanged pinCredUserCantChange "
    "pinCredUserMustChange pinResetHackCount pwdCredLockedByAdministrator "
    "pwdCredUserCantChange pwdCredUserMustChange pwdResetHackCount rejectAnonymousCall "
    "retryVideoCallAsAudio runOnEveryNode scriptTraceEnabled sendGeoLocation srtpAllowed "
    "srtpFallbackAllowed traceFlag transmitUtf8 unattendedPort "
    "useCallerIdCallerNameinUriOutgoingRequest useDevicePoolCalledCssUnkn "
    "useDevicePoolCdpnTransformCss useDevicePoolCgpnTransformCss "
    "useDevicePoolCgpnTransformCssUnkn useDevicePoolCntdPnTransformationCss "
    "useDevicePoolRdnTransformCss useE164AltNum useEnterpriseAltNum useImePublicIpPort "
    "useOrigCallingPartyPresOnDivert zeroHop ";

static const struct {
    const char *parent; /* NULL: any */
    const char *tag, *text;
} schema_defaults[] = {
    {NULL, "presenceGroupName", AXL_SCHEMA_PRESENCE_GROUP},
    {NULL, "BLFPresenceGp", AXL_SCHEMA_PRESENCE_GROUP},
    {NULL, "maxDeskPickupWait", "10000"},
    {NULL, "maxDeskPickupWaitTime", "10000"},
    {NULL, "remoteDestinationLimit", "4"},
    {NULL, "patternPrecedence", "Default"},
    {NULL, "pwdCredDoesNotExpire", "true"},
    {"line", "usage", "Device"},
    {"line", "active", "true"},
    {"sipTrunk", "product", "SIP Trunk"},
    {"sipTrunk", "model", "SIP Trunk"},
    {"sipTrunk", "class", "Trunk"},
    {"sipTrunk", "protocol", "SIP"},
    {"sipTrunk", "protocolSide", "Network"},
    {"sipTrunk", "devicePoolName", "Default"},
    {"sipTrunk", "locationName", "Hub_None"},
    {"sipTrunk", "sipProfileName", "Standard SIP Profile"},
    {"sipTrunk", "pstnAccess", "false"},
};

bool axl_schema_is_in(const char *words, struct span tag)
{
    for (struct span rest = span_text(words); rest.size > 0;) {
        const size_t size = span_index(rest, ' ');
        if (span_equal(span_first(rest, size), tag))
            return true;
        rest = span_from(rest, size + 1);
    }
    return false;
}

bool axl_schema_is_list(struct span tag)
{
    return axl_schema_is_in(schema_lists, tag);
}

const char *axl_schema_default(struct span parent, struct span tag)
{
    for (size_t i = 0; i < COUNT_OF(schema_defaults); i++)
        if (span_is(tag, schema_defaults[i].tag) &&
            (!schema_defaults[i].parent || span_is(parent, schema_defaults[i].parent)))
            return schema_defaults[i].text;
    return axl_schema_is_in(schema_flags, tag) ? "false" : "";
}
