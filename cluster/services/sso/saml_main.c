/* SPDX-License-Identifier: Apache-2.0 */
/* presenced-saml: verifies the signature of one SAML response, decrypts it, and prints the
 * assertion that the signature covers. saml_verifier.h describes the interface.
 *
 * lasso checks neither times nor audience nor replay; the server does that afterwards. Memory
 * is left to the end of the process. */
#include <lasso/lasso.h>
#include <lasso/xml/saml-2.0/samlp2_response.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/services/sso/saml_verifier.h"

enum { FIELD_SERVICE, FIELD_KEY, FIELD_PROVIDER, FIELD_RESPONSE, FIELDS };

static _Noreturn void saml_exit(int code)
{
    _exit(fflush(stdout) == 0 ? code : 1);
}

static _Noreturn void saml_reject(const char *what, int error)
{
    (void)printf("%s (%s)", what, lasso_strerror(error));
    saml_exit(SAML_VERIFIER_REFUSED);
}

static bool saml_read_fields(char **fields)
{
    static char input[SAML_VERIFIER_BYTES_MAX];
    const size_t size = fread(input, 1, sizeof(input) - 1, stdin);
    size_t at = 0, count = 0;
    for (; count < FIELDS && at < size; at += strlen(input + at) + 1)
        fields[count++] = input + at;
    return count == FIELDS && at == size;
}

static const char *saml_explain(int error)
{
    switch (error) {
    case LASSO_DS_ERROR_SIGNATURE_NOT_FOUND:
        return "neither the response nor the assertion is signed";
    case LASSO_DS_ERROR_INVALID_SIGNATURE:
    case LASSO_DS_ERROR_SIGNATURE_VERIFICATION_FAILED:
    case LASSO_DS_ERROR_INVALID_REFERENCE_FOR_SAML:
    case LASSO_PROFILE_ERROR_CANNOT_VERIFY_SIGNATURE:
        return "the signature does not verify: the assertion is altered, or its key is not in "
               "the provider's metadata";
    case LASSO_DS_ERROR_DECRYPTION_FAILED:
        return "the assertion cannot be decrypted: give the provider the current metadata";
    case LASSO_PROFILE_ERROR_INVALID_ISSUER:
        return "wrong issuer";
    case LASSO_PROFILE_ERROR_UNSUPPORTED_PROFILE:
    case LASSO_PROFILE_ERROR_INVALID_MSG:
        return "the response does not follow the SAML schema";
    default:
        return "the response cannot be processed";
    }
}

int main(void)
{
    char *fields[FIELDS];
    if (isatty(STDIN_FILENO) || !saml_read_fields(fields)) {
        (void)fputs("presenced-saml is run by presenced to verify a SAML response\n", stderr);
        return 2;
    }
    /* Only the metadata's keys are trusted, and xmlsec would take long to load the system's
     * CAs. */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread */
    (void)setenv("SSL_CERT_FILE", "/dev/null", 1);
    /* The libraries would write parts of the response into the server's log. */
    if (!freopen("/dev/null", "w", stderr) || lasso_init() != 0)
        saml_exit(1);
    LassoServer *server =
        lasso_server_new_from_buffers(fields[FIELD_SERVICE], fields[FIELD_KEY], NULL, NULL);
    if (!server ||
        lasso_server_add_provider_from_buffer(server, LASSO_PROVIDER_ROLE_IDP,
                                              fields[FIELD_PROVIDER], NULL, NULL) != 0)
        saml_exit(1);
    LassoLogin *login = lasso_login_new(server);
    const int error = lasso_login_process_authn_response_msg(login, fields[FIELD_RESPONSE]);
    if (error != 0)
        saml_reject(saml_explain(error), error);
    const GList *assertions = ((LassoSamlp2Response *)login->parent.response)->Assertion;
    xmlNode *verified = assertions && !assertions->next
                            ? lasso_node_get_original_xmlnode(assertions->data)
                            : NULL;
    if (!verified) /* lasso skips an assertion that it cannot decrypt */
        saml_reject(saml_explain(LASSO_DS_ERROR_DECRYPTION_FAILED),
                    LASSO_PROFILE_ERROR_MISSING_ASSERTION);
    xmlDoc *document = xmlNewDoc((const xmlChar *)"1.0");
    (void)xmlDocSetRootElement(document, xmlDocCopyNode(verified, document, 1));
    saml_exit(xmlDocDump(stdout, document) > 0 ? 0 : 1);
}
