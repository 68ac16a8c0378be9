/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/command.h"
#include "replication/raft/read_index.h"
#include "replication/read/read.h"
#include "replication/state/statedb.h"
#include "tests/sim/sim_life_core.h"

enum { OPEN_MAX = 16 /* pending operations for each machine */ };

enum op_kind { OP_SETUP, OP_MESSAGE, OP_WRITE, OP_READ };

/* One operation of a client. */
struct sim_life_op {
    struct proposal proposal;
    struct read_index_read read;
    struct sim_life *life;
    struct sim_life_op *next; /* the machine's pending operations */
    size_t machine;
    enum op_kind kind;
    size_t number;             /* the message's number, or the value written */
    size_t at;                 /* register */
    uint64_t began, completed; /* logical time and history.completed at the start */
};

static void op_free(struct sim_life_op *op)
{
    struct sim_life_machine *m = &op->life->machines[op->machine];
    struct sim_life_op **at = &m->open;
    while (*at != op)
        at = &(*at)->next;
    *at = op->next;
    m->open_count--;
    proposal_release(&op->proposal);
    free(op);
}

static struct sim_life_op *op_new(struct sim_life *l, size_t machine, enum op_kind kind)
{
    struct sim_life_machine *m = &l->machines[machine];
    struct sim_life_op *op = mem_zeroed(1, sizeof(*op));
    op->life = l;
    op->machine = machine;
    op->kind = kind;
    op->began = ++l->moment;
    op->completed = l->history.completed;
    op->next = m->open;
    m->open = op;
    m->open_count++;
    return op;
}

static void op_propose(struct sim_life_op *op, const Store__Command *command)
{
    proposal_fill(&op->proposal, command);
    replicator_propose(sim_node_replicator(op->life->machines[op->machine].node),
                       &op->proposal);
}

/* ---- Answers ---------------------------------------------------------------------------- */

static void op_committed(struct sim_life_op *op)
{
    struct sim_life *l = op->life;
    const Store__Result *result = op->proposal.result;
    uint64_t *last_answer = &l->machines[op->machine].last_answer;
    l->report->committed++;
    sim_history_ended(&l->history, op->completed, result->index);
    if (result->index <= *last_answer)
        sim_history_broken(&l->history, "node %" PRIu64 ": answers are not in order",
                           l->ids[op->machine]);
    *last_answer = result->index;
    if (result->outcome != STORE__RESULT__OUTCOME__DONE && op->kind != OP_SETUP)
        sim_history_broken(&l->history, "operation %zu: outcome %d, %s", op->number,
                           (int)result->outcome, result->reason);
    if (op->kind == OP_MESSAGE)
        sim_history_message(&l->history, op->number, SIM_HISTORY_ACKNOWLEDGED);
    else if (op->kind == OP_WRITE)
        judge_written(&l->registers[op->at], op->number, ++l->moment);
    l->setup_done += op->kind == OP_SETUP;
}

static void op_refused(struct sim_life_op *op)
{
    struct sim_life *l = op->life;
    l->report->refused++;
    if (op->kind == OP_MESSAGE)
        sim_history_message(&l->history, op->number, SIM_HISTORY_REFUSED);
    else if (op->kind == OP_WRITE)
        judge_refused(&l->registers[op->at], op->number);
}

void sim_life_client_answered(struct proposal *p, void *arg)
{
    struct sim_life *l = arg;
    struct sim_life_op *op = CONTAINER_OF(p, struct sim_life_op, proposal);
    if (p->rc == 0 && p->result->stamp_us)
        sim_life_time_check(l, p->result->stamp_us);
    if (p->rc == 0)
        op_committed(op);
    else if (p->rc == ERR_UNKNOWN)
        l->report->unknown++;
    else
        op_refused(op);
    op_free(op);
}

void sim_life_client_read_ready(struct read_index_read *read, void *arg)
{
    struct sim_life *l = arg;
    struct sim_life_op *op = CONTAINER_OF(read, struct sim_life_op, read);
    const struct statedb *state = sim_node_state(l->machines[op->machine].node);
    const char name[] = {'r', (char)('0' + op->at), 0};
    Store__SettingRow *row = NULL;
    if (read->rc == 0 && read_setting(statedb_view(state), name, &row) >= 0) {
        const size_t value = row ? strtoull(row->value, NULL, 10) : 0;
        if (row)
            store__setting_row__free_unpacked(row, NULL);
        l->report->reads++;
        sim_history_ended(&l->history, op->completed, statedb_index(state));
        if (!judge_read(&l->registers[op->at], value, op->began, ++l->moment))
            sim_history_broken(&l->history, "register %zu has value %zu, which nobody wrote",
                               op->at, value);
    }
    op_free(op);
}

/* ---- Calls ------------------------------------------------------------------------------ */

/* Creates the domain and two users. Each command is proposed until it commits. */
static void client_set_up(struct sim_life *l, size_t machine)
{
    static const char *const users[] = {"a@sim.example", "b@sim.example"};
    static uint8_t id[] = "0123456789abcdef";
    Store__Command command = STORE__COMMAND__INIT;
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    Store__UserPut user = STORE__USER_PUT__INIT;
    if (l->setup_done == 0) {
        init.cluster_id = (ProtobufCBinaryData){.len = sizeof(id) - 1, .data = id};
        init.domain = UNCONST("sim.example");
        init.node_id = 1;
        init.node_name = UNCONST("n");
        command = *STORE_COMMAND(CLUSTER_INIT, cluster_init, &init);
    } else {
        user.user = UNCONST(users[l->setup_done - 1]);
        command = *STORE_COMMAND(USER_PUT, user_put, &user);
    }
    op_propose(op_new(l, machine, OP_SETUP), &command);
}

static void client_send_message(struct sim_life *l, size_t machine)
{
    char id[24];
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;
    struct sim_life_op *op = op_new(l, machine, OP_MESSAGE);
    op->number = l->message_count++;
    (void)snprintf(id, sizeof(id), "%zu", op->number);
    put.from = UNCONST("a@sim.example/x");
    put.to = UNCONST("b@sim.example");
    put.class_ = STORE__MESSAGE_CLASS__KEEP;
    put.id = id;
    op_propose(op, STORE_COMMAND(MESSAGE_PUT, message_put, &put));
}

static void client_write(struct sim_life *l, size_t machine)
{
    char value[24];
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    struct sim_life_op *op = op_new(l, machine, OP_WRITE);
    op->at = sim_life_below(l, SIM_LIFE_REGISTERS);
    op->number = judge_begin(&l->registers[op->at], JUDGE_ANY, op->began);
    char name[] = {'r', (char)('0' + op->at), 0};
    (void)snprintf(value, sizeof(value), "%zu", op->number);
    set.name = name;
    set.value = value;
    op_propose(op, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static void client_read(struct sim_life *l, size_t machine)
{
    struct sim_life_op *op = op_new(l, machine, OP_READ);
    op->at = sim_life_below(l, SIM_LIFE_REGISTERS);
    replicator_read(sim_node_replicator(l->machines[machine].node), &op->read);
}

/* Every few milliseconds, starts a random operation on a random machine. */
static void work_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    const size_t machine = sim_life_below(l, l->machine_count);
    const struct sim_life_machine *m = &l->machines[machine];
    sim_clock_set(&l->clock, event, l->clock.now_us + sim_life_below(l, 10ULL * SIM_CLOCK_MS));
    if (!sim_node_is_running(m->node) || m->is_witness || m->open_count == OPEN_MAX)
        return;
    if (l->setup_done < SIM_LIFE_SETUPS) {
        if (machine == 0 && m->open_count == 0)
            client_set_up(l, 0);
        return;
    }
    switch (sim_life_below(l, 8)) {
    case 0:
    case 1:
    case 2:
        client_read(l, machine);
        break;
    case 3:
    case 4:
        client_write(l, machine);
        break;
    default:
        client_send_message(l, machine);
        break;
    }
}

void sim_life_client_begin(struct sim_life *l)
{
    l->work = (struct sim_clock_event){.happens = work_happens, .arg = l};
    sim_clock_set(&l->clock, &l->work, 0);
}

void sim_life_client_forget(struct sim_life *l, size_t machine)
{
    struct sim_life_machine *m = &l->machines[machine];
    struct sim_life_op *next = NULL;
    for (struct sim_life_op *op = m->open; op; op = next) {
        next = op->next;
        proposal_release(&op->proposal);
        free(op);
    }
    m->open = NULL;
    m->open_count = 0;
    m->last_answer = 0;
}

void sim_life_client_check(struct sim_life *l)
{
    for (size_t i = 0; i < l->machine_count; i++)
        if (!l->machines[i].is_witness)
            sim_history_check_messages(&l->history, sim_node_state(l->machines[i].node),
                                       l->ids[i]);
    for (size_t i = 0; i < SIM_LIFE_REGISTERS; i++) {
        struct strbuf why = {0};
        if (!judge_check(&l->registers[i], &why))
            sim_history_broken(&l->history, "register %zu: %s", i, why.data);
        strbuf_done(&why);
    }
}
