/* SPDX-License-Identifier: Apache-2.0 */
/* presenced-saml: verifies the signature of one SAML response, decrypts it, and prints the
 * assertion that the signature covers. saml_verifier.h describes the interface.
 *
 * lasso checks neither times nor audience nor replay; the server does that afterwards. Memory
 * is left to the end of the process. */
#include <assert.h>
#include <lasso/lasso.h>
#include <lasso/xml/saml-2.0/samlp2_response.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <xmlsec/transforms.h>
#include <xmlsec/xmltree.h>

#include "base/util/container_of.h"
#include "cluster/services/sso/saml_verifier.h"
#include "proto/auth/sso/saml_response.h"

enum { FIELD_SERVICE, FIELD_KEY, FIELD_PROVIDER, FIELD_RESPONSE, FIELD_TRANSPORT, FIELDS };

static char *saml_fields[FIELDS];

[[noreturn]] static void saml_exit(int code)
{
    _exit(fflush(stdout) == 0 ? code : 1);
}

[[noreturn]] static void saml_reject(const char *what, int error)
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

/* ---- Key transport (XML Encryption 1.1, 5.5) -------------------------------------------- */

/* xmlsec 1.2 knows OAEP only with SHA-1, so the transforms below replace its own. The document
 * is not rewritten: lasso verifies the bytes that the provider signed. */

#define NS_ENC   SAML_RESPONSE_NS_ENCRYPTION
#define NS_ENC11 SAML_RESPONSE_NS_ENCRYPTION_11
#define NS_MORE  "http://www.w3.org/2001/04/xmldsig-more#"

struct saml_hash {
    const char *uri, *name; /* the name is OpenSSL's */
};

static const struct saml_hash saml_digests[] = {
    {"http://www.w3.org/2000/09/xmldsig#sha1", "SHA1"},
    {NS_MORE "sha224", "SHA224"},
    {NS_ENC "sha256", "SHA256"},
    {NS_ENC "sha384", "SHA384"},
    {NS_MORE "sha384", "SHA384"},
    {NS_ENC "sha512", "SHA512"},
    {NS_ENC "ripemd160", "RIPEMD160"},
    {0},
};

static const struct saml_hash saml_masks[] = {
    {NS_ENC11 "mgf1sha1", "SHA1"},     {NS_ENC11 "mgf1sha224", "SHA224"},
    {NS_ENC11 "mgf1sha256", "SHA256"}, {NS_ENC11 "mgf1sha384", "SHA384"},
    {NS_ENC11 "mgf1sha512", "SHA512"}, {0},
};

struct saml_transport {
    xmlSecTransform transform;
    EVP_PKEY_CTX *rsa;
};
static_assert(offsetof(struct saml_transport, transform) == 0,
              "xmlsec allocates it as an xmlSecTransform");

/* The hash that the element names, or SHA-1 without an element. Exits if it is unknown. */
static const EVP_MD *saml_find_hash(const xmlNode *node, const struct saml_hash *hashes)
{
    if (!node)
        return EVP_sha1();
    const char *uri = (const char *)xmlGetProp(node, BAD_CAST "Algorithm");
    for (; uri && hashes->uri; hashes++)
        if (strcmp(hashes->uri, uri) == 0)
            return EVP_get_digestbyname(hashes->name);
    (void)printf("the OAEP %s \"%.100s\" is not supported", node->name, uri ? uri : "");
    saml_exit(SAML_VERIFIER_REFUSED);
}

static bool saml_set_oaep(EVP_PKEY_CTX *rsa, xmlNode *method)
{
    const xmlNode *digest = xmlSecFindChild(method, xmlSecNodeDigestMethod, xmlSecDSigNs);
    const xmlNode *mask = xmlSecFindChild(method, BAD_CAST "MGF", BAD_CAST NS_ENC11);
    xmlNode *parameters = xmlSecFindChild(method, BAD_CAST "OAEPparams", xmlSecEncNs);
    xmlSecBuffer *label = xmlSecBufferCreate(0);
    if (!label || (parameters && xmlSecBufferBase64NodeContentRead(label, parameters) < 0))
        return false;
    const xmlSecSize size = xmlSecBufferGetSize(label);
    return EVP_PKEY_CTX_set_rsa_padding(rsa, RSA_PKCS1_OAEP_PADDING) > 0 &&
           EVP_PKEY_CTX_set_rsa_oaep_md(rsa, saml_find_hash(digest, saml_digests)) > 0 &&
           EVP_PKEY_CTX_set_rsa_mgf1_md(rsa, saml_find_hash(mask, saml_masks)) > 0 &&
           (size == 0 ||
            EVP_PKEY_CTX_set0_rsa_oaep_label(
                rsa, OPENSSL_memdup(xmlSecBufferGetData(label), size), (int)size) > 0);
}

/* Reads the EncryptionMethod of an EncryptedKey. */
static int saml_transport_read(xmlSecTransform *transform, xmlNode *method,
                               xmlSecTransformCtx *context)
{
    const bool is_oaep = !xmlStrEqual(transform->id->href, BAD_CAST SAML_RESPONSE_RSA_1_5);
    const char *allowed = saml_fields[FIELD_TRANSPORT];
    (void)context;
    if (!is_oaep && strcmp(allowed, "rsa-oaep") == 0) {
        (void)printf("the key transport \"" SAML_RESPONSE_RSA_1_5 "\" is refused; choose "
                     "RSA-OAEP at the provider, or see idp update --key-transport");
        saml_exit(SAML_VERIFIER_REFUSED);
    }
    EVP_PKEY *key =
        PEM_read_bio_PrivateKey(BIO_new_mem_buf(saml_fields[FIELD_KEY], -1), NULL, NULL, NULL);
    EVP_PKEY_CTX *rsa = key ? EVP_PKEY_CTX_new(key, NULL) : NULL;
    CONTAINER_OF(transform, struct saml_transport, transform)->rsa = rsa;
    return rsa && EVP_PKEY_decrypt_init(rsa) > 0 && (!is_oaep || saml_set_oaep(rsa, method))
               ? 0
               : -1;
}

static int saml_transport_decrypt(xmlSecTransform *transform, int is_last,
                                  xmlSecTransformCtx *context)
{
    EVP_PKEY_CTX *rsa = CONTAINER_OF(transform, struct saml_transport, transform)->rsa;
    const xmlSecSize size = xmlSecBufferGetSize(&transform->inBuf);
    unsigned char key[OPENSSL_RSA_MAX_MODULUS_BITS / 8];
    size_t key_size = sizeof(key);
    (void)context;
    if (transform->status == xmlSecTransformStatusFinished)
        return 0;
    transform->status = is_last ? xmlSecTransformStatusFinished : xmlSecTransformStatusWorking;
    if (!is_last)
        return 0;
    if (!rsa ||
        EVP_PKEY_decrypt(rsa, key, &key_size, xmlSecBufferGetData(&transform->inBuf), size) <=
            0 ||
        xmlSecBufferRemoveHead(&transform->inBuf, size) < 0)
        return -1;
    return xmlSecBufferSetData(&transform->outBuf, key, (xmlSecSize)key_size);
}

static bool saml_transport_register(const char *uri)
{
    struct _xmlSecTransformKlass *class = malloc(sizeof(*class));
    xmlSecPtrList *known = xmlSecTransformIdsGet();
    if (!class)
        return false;
    *class = (struct _xmlSecTransformKlass){.klassSize = sizeof(*class),
                                            .objSize = sizeof(struct saml_transport),
                                            .name = (const xmlChar *)uri,
                                            .href = (const xmlChar *)uri,
                                            .usage = xmlSecTransformUsageEncryptionMethod,
                                            .readNode = saml_transport_read,
                                            .getDataType = xmlSecTransformDefaultGetDataType,
                                            .pushBin = xmlSecTransformDefaultPushBin,
                                            .popBin = xmlSecTransformDefaultPopBin,
                                            .execute = saml_transport_decrypt};
    for (xmlSecSize i = 0; i < xmlSecPtrListGetSize(known); i++)
        if (xmlStrEqual(((xmlSecTransformId)xmlSecPtrListGetItem(known, i))->href, class->href))
            return xmlSecPtrListSet(known, class, i) == 0;
    return xmlSecTransformIdsRegister(class) == 0;
}

/* ---- The response ----------------------------------------------------------------------- */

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
    case LASSO_PROFILE_ERROR_MISSING_ASSERTION: /* lasso skips one that it cannot decrypt */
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
    char **fields = saml_fields;
    if (isatty(STDIN_FILENO) || !saml_read_fields(fields)) {
        (void)fputs("presenced-saml is run by presenced to verify a SAML response\n", stderr);
        return 2;
    }
    /* Only the metadata's keys are trusted, and xmlsec would take long to load the system's
     * CAs. */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread */
    (void)setenv("SSL_CERT_FILE", "/dev/null", 1);
    /* The libraries would write parts of the response into the server's log. */
    if (!freopen("/dev/null", "w", stderr) || lasso_init() != 0 ||
        !saml_transport_register(SAML_RESPONSE_RSA_OAEP) ||
        !saml_transport_register(SAML_RESPONSE_RSA_OAEP_MGF1P) ||
        !saml_transport_register(SAML_RESPONSE_RSA_1_5))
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
    if (!verified)
        saml_reject(saml_explain(LASSO_DS_ERROR_DECRYPTION_FAILED),
                    LASSO_PROFILE_ERROR_MISSING_ASSERTION);
    xmlDoc *document = xmlNewDoc((const xmlChar *)"1.0");
    (void)xmlDocSetRootElement(document, xmlDocCopyNode(verified, document, 1));
    saml_exit(xmlDocDump(stdout, document) > 0 ? 0 : 1);
}
