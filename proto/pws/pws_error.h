/* SPDX-License-Identifier: Apache-2.0 */
/* The error codes of the Presence Web Service. The numbers are Cisco's. Pure. */
#pragma once

#include "proto/xml/xml_builder.h"

#define PWS_NS         "urn:cisco:cup:presence:soap"
#define PWS_NS_SESSION "urn:cisco:cup:tpi:soap" /* of the session-key header */

enum pws_error {
    PWS_OK = 0,
    PWS_NO_KEY = 100,
    PWS_BAD_KEY = 101,
    PWS_BAD_XML = 102,
    PWS_BAD_ROOT = 103,
    PWS_BAD_PRESENCE_TYPE = 110,
    PWS_BAD_PASSWORD = 111,
    PWS_BAD_LOGIN_TYPE = 112,
    PWS_BAD_USER = 113,
    PWS_LOGIN_FAILED = 114,
    PWS_NO_BASIC = 115,
    PWS_BAD_PRESENCE = 120,
    PWS_AVAILABLE_OVERRIDE = 121,
    PWS_DND_NO_OVERRIDE = 122,
    PWS_URL_IN_UPDATE = 123,
    PWS_BAD_CONTACT = 124,
    PWS_BAD_OVERRIDE = 125,
    PWS_BAD_URL = 130,
    PWS_BAD_EXPIRY = 131,
    PWS_NO_ENDPOINT = 132,
    PWS_NO_SUBSCRIPTION = 133,
    PWS_BAD_SUBSCRIPTION_TYPE = 134,
    PWS_CONTACT_COUNT = 135,
    PWS_FOREIGN_ENDPOINT = 136,
    PWS_FOREIGN_SUBSCRIPTION = 137,
    PWS_ENDPOINTS_FULL = 138,
    PWS_SUBSCRIPTIONS_FULL = 139,
    PWS_NEEDS_USER = 140,
    PWS_NEEDS_APPLICATION = 141,
    PWS_SPACE_IN_URL = 142,
    PWS_EMPTY_CONTACT = 143,
    PWS_NOT_SUBSCRIBED = 144,
    PWS_EMPTY_UPDATE = 145,
    PWS_NO_LIST = 146,
    PWS_BAD_ELEMENT = 147,
    PWS_BAD_ATTRIBUTE = 148,
    PWS_BAD_BODY = 150,
    PWS_LOGGED_IN = 160,
    PWS_BAD_TUPLE = 161,
    PWS_BAD_SOURCE = 162,
    PWS_SERVER_ERROR = 200,
    PWS_SET_ERROR = 204,
    PWS_LOGOUT_ERROR = 205,
    PWS_ENDPOINT_ID_ERROR = 206,
    PWS_SUBSCRIPTION_ID_ERROR = 207,
    PWS_LOGIN_ERROR = 208,
    PWS_OVERLOADED = 210,
    PWS_CONTACTS_FULL = 211,
    PWS_THROTTLED = 212,
};

/* The HTTP status. For SOAP, status is 200 except for overload. */
int pws_error_status(enum pws_error error, bool is_soap);
const char *pws_error_message(enum pws_error error);

/* Writes the description element. message: NULL for the code's own. */
void pws_error_write(struct xml_builder *b, enum pws_error error, const char *message);
