/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.ExportContacts: contact lists as pages of the CSV that ImportContacts reads. */
#pragma once

#include "proto/rpc/rpc_call.h"

void bulk_export_contacts(struct rpc_call *call, const ProtobufCMessage *request);
