/* SPDX-License-Identifier: MIT
 *
 * kv_expect.h - an assertion that reports a command's result by name.
 */
#ifndef KV_KV_EXPECT_H
#define KV_KV_EXPECT_H

#include "kv/kv.h"
#include "tests/unit/core/core_report.h"

#define expect_kv_result(actual, expected)        \
    expect_words("the result of the last entry",  \
                 describe_kv_result(actual).text, \
                 describe_kv_result(expected).text)

static inline struct phrase describe_kv_result(enum kv_result result)
{
    static const char *const names[] = {
        [KV_DONE] = "KV_DONE",
        [KV_CONDITION_FAILED] = "KV_CONDITION_FAILED",
        [KV_NO_SESSION] = "KV_NO_SESSION",
        [KV_SESSION_ENDED] = "KV_SESSION_ENDED",
        [KV_STALE_SEQUENCE] = "KV_STALE_SEQUENCE"};

    return (size_t)result < T_COUNT(names) ? phrase_of("%s", names[result])
                                           : phrase_of("%d", (int)result);
}

#endif
