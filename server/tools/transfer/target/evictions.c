#include "target/evictions.h"

#include <string.h>

#include "bzt_info.h"

static void add_server(struct bzx_evictions *evictions, const char *info) {
    bzt_info_text(info, "run_id", evictions->servers[evictions->count].run_id,
                  sizeof evictions->servers->run_id);
    evictions->servers[evictions->count++].keys = bzt_info_number(info, "evicted_keys");
}

void bzx_evictions_read(struct bzx_evictions *evictions_out, const struct bzx_deployment *deployment,
                        unsigned group, const char *leader_info, const struct bzx_evictions *earlier) {
    const uint64_t limit = bzt_info_number(leader_info, "maxmemory");
    const bool evicts = limit > 0 && strstr(leader_info, "\nmaxmemory_policy:noeviction") == NULL;
    *evictions_out = (struct bzx_evictions){
        .is_possible = evicts || (earlier != NULL && earlier->is_possible),
        .is_likely = evicts && bzt_info_number(leader_info, "used_memory") > limit / 2};
    add_server(evictions_out, leader_info);
    for (unsigned member = 0; evictions_out->is_possible && member < BZT_MEMBERS_MAX; member++) {
        struct bzt_reply *info = bzx_deployment_follower_info(deployment, group, member);
        if (info != NULL)
            add_server(evictions_out, info->text);
        bzt_reply_destroy(info);
    }
}

uint64_t bzx_evictions_since(const struct bzx_evictions *earlier, const struct bzx_evictions *later,
                             bool *is_complete_out) {
    uint64_t keys = 0;
    unsigned continued = 0;
    for (unsigned i = 0; i < later->count; i++) {
        keys += later->servers[i].keys;
        for (unsigned k = 0; k < earlier->count; k++)
            if (strcmp(earlier->servers[k].run_id, later->servers[i].run_id) == 0 &&
                earlier->servers[k].keys <= later->servers[i].keys) {
                keys -= earlier->servers[k].keys;
                continued++;
                break;
            }
    }
    *is_complete_out = continued >= earlier->count;
    return keys;
}
