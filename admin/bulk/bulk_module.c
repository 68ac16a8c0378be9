/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_module.h"

#include "admin/bulk/bulk_contacts.h"
#include "admin/bulk/bulk_credentials.h"
#include "admin/bulk/bulk_delete.h"
#include "admin/bulk/bulk_export.h"
#include "admin/bulk/bulk_insert.h"
#include "admin/bulk/bulk_lines.h"
#include "admin/bulk/bulk_rebalance.h"
#include "admin/bulk/bulk_rename.h"
#include "admin/bulk/bulk_update.h"

static const struct rpc_method bulk_methods[] = {
    SERVICES_METHOD("BulkService", "UpdateUsers", update_users_request, job, ADMIN,
                    bulk_update_submit),
    SERVICES_METHOD("BulkService", "InsertUsers", bulk_rows_request, job, ADMIN,
                    bulk_insert_submit),
    SERVICES_METHOD("BulkService", "UpdateListedUsers", bulk_rows_request, job, ADMIN,
                    bulk_insert_submit_update),
    SERVICES_METHOD("BulkService", "DeleteUsers", bulk_rows_request, job, ADMIN,
                    bulk_delete_submit),
    SERVICES_METHOD("BulkService", "ExportUsers", export_users_request, export_users_response,
                    ADMIN, bulk_export_users),
    SERVICES_METHOD("BulkService", "SetSipCredentials", bulk_rows_request, job, ADMIN,
                    bulk_credentials_submit),
    SERVICES_METHOD("BulkService", "ImportLines", bulk_rows_request, job, ADMIN,
                    bulk_lines_submit),
    SERVICES_METHOD("BulkService", "ImportContacts", bulk_rows_request, job, ADMIN,
                    bulk_contacts_submit),
    SERVICES_METHOD("BulkService", "RenameUsers", bulk_rows_request, job, ADMIN,
                    bulk_rename_submit),
    SERVICES_METHOD("BulkService", "ConvertAddresses", convert_addresses_request, job, ADMIN,
                    bulk_rename_submit_convert),
    SERVICES_METHOD("BulkService", "ExportContacts", export_contacts_request,
                    export_contacts_response, ADMIN, bulk_export_contacts),
    SERVICES_METHOD("BulkService", "RebalanceUsers", rebalance_request, job, OPERATOR,
                    bulk_rebalance_submit),
};

static const struct job_type *const bulk_job_types[] = {
    &bulk_update_type, &bulk_insert_type,        &bulk_contacts_type, &bulk_credentials_type,
    &bulk_lines_type,  &bulk_rebalance_type,     &bulk_rename_type,   &bulk_rename_convert_type,
    &bulk_delete_type, &bulk_insert_update_type,
};

const struct services_module bulk_module = {
    SERVICES_METHODS(bulk_methods),
    SERVICES_JOB_TYPES(bulk_job_types),
};
