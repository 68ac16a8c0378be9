/* SPDX-License-Identifier: Apache-2.0 */
#include "node/filesweep.h"

#include <stdlib.h>
#include <uv.h>

#include "admin/core/admin_settings.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/mem.h"
#include "cluster/transfer/fileshelf.h"
#include "replication/replica.h"

enum { FILESWEEP_ROUND_MS = 3600000 };
#define FILESWEEP_DAY_US (UINT64_C(86400) * 1000000)

struct filesweep {
    uv_work_t work; /* must stay first */
    struct filesweep_config config;
    struct wheel_timer timer;
    uint64_t before_us, drafts_before_us, count;
    bool is_working;
    void (*closed)(void *arg); /* set: it closes */
    void *arg;
};

static void filesweep_finish(struct filesweep *f)
{
    f->closed(f->arg);
    free(f);
}

static void filesweep_set_timer(struct filesweep *f, uint64_t in_ms)
{
    wheel_set(loop_wheel(f->config.loop), &f->timer, loop_now_ms(f->config.loop) + in_ms);
}

static void filesweep_work(uv_work_t *work)
{
    struct filesweep *f = (struct filesweep *)work;
    f->count = fileshelf_sweep(f->config.data_dir, f->before_us, f->drafts_before_us);
}

static void filesweep_worked(uv_work_t *work, int status)
{
    struct filesweep *f = (struct filesweep *)work;
    (void)status;
    f->is_working = false;
    if (f->count)
        log_info("upload: removed old files", LOG_U64("count", f->count));
    if (f->closed)
        filesweep_finish(f);
    else
        filesweep_set_timer(f, FILESWEEP_ROUND_MS);
}

static void filesweep_due(struct wheel_timer *timer, void *arg)
{
    struct filesweep *f = arg;
    struct admin_settings settings;
    const uint64_t now_us = f->config.now_us();
    (void)timer;
    if (admin_settings_load(&settings, replica_view(f->config.replica)) < 0) {
        filesweep_set_timer(f, FILESWEEP_ROUND_MS);
        return;
    }
    const uint64_t keep_us = settings.upload_keep_days * FILESWEEP_DAY_US;
    f->before_us = keep_us && now_us > keep_us ? now_us - keep_us : 0;
    f->drafts_before_us = now_us > FILESWEEP_DAY_US ? now_us - FILESWEEP_DAY_US : 0;
    f->is_working = true;
    (void)uv_queue_work(loop_uv(f->config.loop), &f->work, filesweep_work, filesweep_worked);
}

struct filesweep *filesweep_open(const struct filesweep_config *config)
{
    struct filesweep *f = mem_zeroed(1, sizeof(*f));
    f->config = *config;
    f->timer = (struct wheel_timer){.expired = filesweep_due, .arg = f};
    filesweep_set_timer(f, config->first_ms);
    return f;
}

void filesweep_close(struct filesweep *f, void (*closed)(void *arg), void *arg)
{
    if (!f) {
        closed(arg);
        return;
    }
    wheel_cancel(loop_wheel(f->config.loop), &f->timer);
    f->closed = closed;
    f->arg = arg;
    if (!f->is_working)
        filesweep_finish(f);
}
