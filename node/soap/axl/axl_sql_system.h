/* SPDX-License-Identifier: Apache-2.0 */
/* The load functions of the SQL tables that describe the cluster and its configuration. Their
 * columns are in axl_sql_tables.c. Each returns a store error, or at least 0. Threads: any. */
#pragma once

#include "node/soap/axl/axl_sql_row.h"

int axl_sql_system_load_nodes(struct axl_sql_loader *l);
int axl_sql_system_load_groups(struct axl_sql_loader *l);
int axl_sql_system_load_presence_nodes(struct axl_sql_loader *l);
int axl_sql_system_load_room_domains(struct axl_sql_loader *l);
int axl_sql_system_load_remote_clusters(struct axl_sql_loader *l);
int axl_sql_system_load_parameters(struct axl_sql_loader *l);
int axl_sql_system_load_profiles(struct axl_sql_loader *l);
int axl_sql_system_load_services(struct axl_sql_loader *l);
int axl_sql_system_load_app_users(struct axl_sql_loader *l);
int axl_sql_system_load_directories(struct axl_sql_loader *l);
int axl_sql_system_load_authentication(struct axl_sql_loader *l);
int axl_sql_system_load_authentication_hosts(struct axl_sql_loader *l);
int axl_sql_system_load_user_groups(struct axl_sql_loader *l);
int axl_sql_system_load_app_user_groups(struct axl_sql_loader *l);
