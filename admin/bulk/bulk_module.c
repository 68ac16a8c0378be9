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
#include "admin/bulk/bulk_undo.h"
#include "admin/bulk/bulk_update.h"
#include "presenced/admin/v1/job.rpc.h"

static const struct rpc_method bulk_methods[] = {
    ADMIN_METHOD(BulkService_UpdateUsers, ADMIN, bulk_update_submit),
    ADMIN_METHOD(BulkService_InsertUsers, ADMIN, bulk_insert_submit),
    ADMIN_METHOD(BulkService_UpdateListedUsers, ADMIN, bulk_insert_submit_update),
    ADMIN_METHOD(BulkService_DeleteUsers, ADMIN, bulk_delete_submit),
    ADMIN_METHOD(BulkService_ExportUsers, ADMIN, bulk_export_users),
    ADMIN_METHOD(BulkService_SetSipCredentials, ADMIN, bulk_credentials_submit),
    ADMIN_METHOD(BulkService_ImportLines, ADMIN, bulk_lines_submit),
    ADMIN_METHOD(BulkService_ImportContacts, ADMIN, bulk_contacts_submit),
    ADMIN_METHOD(BulkService_RenameUsers, ADMIN, bulk_rename_submit),
    ADMIN_METHOD(BulkService_ConvertAddresses, ADMIN, bulk_rename_submit_convert),
    ADMIN_METHOD(BulkService_ExportContacts, ADMIN, bulk_export_contacts),
    ADMIN_METHOD(BulkService_RebalanceUsers, OPERATOR, bulk_rebalance_submit),
    ADMIN_METHOD_WITH(JobService_Undo, ADMIN, bulk_undo_submit, .is_consistent = true),
};

static const struct job_type *const bulk_job_types[] = {
    &bulk_update_type, &bulk_insert_type,        &bulk_contacts_type, &bulk_credentials_type,
    &bulk_lines_type,  &bulk_rebalance_type,     &bulk_rename_type,   &bulk_rename_convert_type,
    &bulk_delete_type, &bulk_insert_update_type, &bulk_undo_type,
};

const struct services_module bulk_module = {
    SERVICES_METHODS(bulk_methods),
    SERVICES_JOB_TYPES(bulk_job_types),
};
