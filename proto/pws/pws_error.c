/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/pws/pws_error.h"

#define PWS_FIX_RETRY "Try again, or use another node"

static const struct pws_error_row {
    enum pws_error code;
    int status;
    const char *message, *fix;
} pws_errors[] = {
    {PWS_SERVER_ERROR, 500, "The server failed", PWS_FIX_RETRY}, /* the default */
    {PWS_NO_KEY, 401, "The session key is missing", "Send the key that login returned"},
    {PWS_BAD_KEY, 401, "The session key is not valid", "Log in again"},
    {PWS_BAD_XML, 400, "The XML cannot be parsed", "Send well-formed XML"},
    {PWS_BAD_ROOT, 400, "The root element does not fit the request", "Correct the request"},
    {PWS_BAD_PRESENCE_TYPE, 400, "The presence type is not valid",
     "Use basic or rich; in SOAP, BASIC_PRESENCE or RICH_PRESENCE"},
    {PWS_BAD_PASSWORD, 400, "The password is empty", "Send the application user's password"},
    {PWS_BAD_LOGIN_TYPE, 400, "A login needs a password or an application's session key",
     "Log the application in with its password, and end users with its session key"},
    {PWS_BAD_USER, 404, "There is no such user", "Correct the user name"},
    {PWS_LOGIN_FAILED, 400, "The login failed", "Check the account and its password"},
    {PWS_NO_BASIC, 400, "The basic presence is missing", "Send a presence value"},
    {PWS_BAD_PRESENCE, 400, "The presence is not valid",
     "Send AVAILABLE, BUSY, DND, AWAY, UNAVAILABLE, VACATION, or PIDF with a tuple"},
    {PWS_AVAILABLE_OVERRIDE, 400, "AVAILABLE cannot be an override", "Set override to false"},
    {PWS_DND_NO_OVERRIDE, 400, "DND must be an override", "Set override to true"},
    {PWS_URL_IN_UPDATE, 400, "The URL of an endpoint cannot change",
     "Leave the URL out, or register a new endpoint"},
    {PWS_BAD_CONTACT, 400, "A contact URI is not valid", "Write user@domain"},
    {PWS_BAD_OVERRIDE, 400, "The override value is not valid", "Write true or false"},
    {PWS_BAD_URL, 400, "The endpoint's URL is empty",
     "Send an http or https URL in a network of the setting pws.callback_networks"},
    {PWS_BAD_EXPIRY, 400, "The expiration is out of range", "Use 3600 to 86400 seconds"},
    {PWS_NO_ENDPOINT, 400, "There is no such endpoint", "Register an endpoint"},
    {PWS_NO_SUBSCRIPTION, 400, "There is no such subscription", "Subscribe again"},
    {PWS_BAD_SUBSCRIPTION_TYPE, 400, "The subscription type is not valid",
     "Use PRESENCE_NOTIFICATION"},
    {PWS_CONTACT_COUNT, 400, "A list must have 1 to 5000 contacts",
     "Divide the contacts among several lists"},
    {PWS_FOREIGN_ENDPOINT, 400, "The endpoint belongs to another application",
     "Use an endpoint of this application"},
    {PWS_FOREIGN_SUBSCRIPTION, 400, "The subscription belongs to another session",
     "Use the session key that created it"},
    {PWS_ENDPOINTS_FULL, 400, "The application has too many endpoints",
     "Unregister an endpoint"},
    {PWS_SUBSCRIPTIONS_FULL, 400, "There are too many subscriptions", "End a subscription"},
    {PWS_NEEDS_USER, 400, "This operation needs an end user", "Send an end user's session key"},
    {PWS_NEEDS_APPLICATION, 400, "This operation needs an application user",
     "Send the application's session key"},
    {PWS_SPACE_IN_URL, 400, "The URL contains a space", "Write %20 for a space"},
    {PWS_EMPTY_CONTACT, 400, "A contact URI is empty", "Write user@domain"},
    {PWS_NOT_SUBSCRIBED, 400, "A contact is not in the subscription",
     "Name only subscribed contacts"},
    {PWS_EMPTY_UPDATE, 400, "The update has neither an expiration nor contacts",
     "Send one of them"},
    {PWS_NO_LIST, 400, "The contact list is missing", "Send contactsList"},
    {PWS_BAD_ELEMENT, 400, "The contact list has an unknown element",
     "Put only contact elements into contactsList"},
    {PWS_BAD_ATTRIBUTE, 400, "A contact has no contactURI attribute",
     "Write <contact contactURI=\"user@domain\"/>"},
    {PWS_BAD_BODY, 400, "The request has no body", "Send an XML body of at most 1 MiB"},
    {PWS_LOGGED_IN, 409, "The user is logged in already", "Log out, or force the login"},
    {PWS_BAD_TUPLE, 400, "The tuple ID does not fit the override value",
     "Use pws-override or pws-persistent for an override, and other IDs otherwise"},
    {PWS_BAD_SOURCE, 400, "The source element is not valid",
     "Use \"Presence Web Service\" or \"Human\""},
    {PWS_SET_ERROR, 500, "The presence could not be set", PWS_FIX_RETRY},
    {PWS_LOGOUT_ERROR, 500, "The session has ended, but its key could not be revoked",
     "Discard the key; EPASSoap may accept it until it expires"},
    {PWS_ENDPOINT_ID_ERROR, 500, "No endpoint ID could be assigned", PWS_FIX_RETRY},
    {PWS_SUBSCRIPTION_ID_ERROR, 500, "No subscription ID could be assigned", PWS_FIX_RETRY},
    {PWS_LOGIN_ERROR, 500, "The login could not be completed", PWS_FIX_RETRY},
    {PWS_OVERLOADED, 503, "The node is overloaded", PWS_FIX_RETRY},
    {PWS_CONTACTS_FULL, 503, "The subscriptions of the cluster have too many contacts",
     "End a subscription, or raise the setting pws.contacts_max"},
    {PWS_THROTTLED, 503, "The application sends too many requests",
     "Slow down, or raise the setting pws.request_rate"},
};

static const struct pws_error_row *pws_error_find(enum pws_error error)
{
    for (size_t i = 0; i < COUNT_OF(pws_errors); i++)
        if (pws_errors[i].code == error)
            return &pws_errors[i];
    return &pws_errors[0];
}

int pws_error_status(enum pws_error error, bool is_soap)
{
    const bool is_overload = error == PWS_OVERLOADED || error == PWS_THROTTLED;
    return is_soap && !is_overload ? 200 : pws_error_find(error)->status;
}

const char *pws_error_message(enum pws_error error)
{
    return pws_error_find(error)->message;
}

void pws_error_write(struct xml_builder *b, enum pws_error error, const char *message)
{
    const struct pws_error_row *row = pws_error_find(error);
    xml_builder_open(b, "description");
    xml_builder_attr(b, "xmlns", SPAN(PWS_NS));
    xml_builder_leaf_number(b, "code", row->code);
    xml_builder_leaf(b, "message", message ? message : row->message);
    xml_builder_leaf(b, "fix", row->fix);
    xml_builder_close(b);
}
