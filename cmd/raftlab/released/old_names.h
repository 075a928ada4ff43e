/* SPDX-License-Identifier: MIT
 *
 * old_names.h - keeps students' old lab solutions compiling after a rename.
 *
 * A solution written for an earlier release of this project may use names that
 * have since changed. This header defines those names as aliases, and is
 * included before each file that a student edits.
 *
 * When you rename anything that raft/internal.h or kv/internal.h makes visible,
 * add its old name here. `make check-released` tests that old solutions still
 * work. */
#ifndef RAFTLAB_RELEASED_OLD_NAMES_H
#define RAFTLAB_RELEASED_OLD_NAMES_H

#define KV_BEHIND                 KV_AFTER
#define KV_BELOW                  KV_HAS_PREFIX
#define KV_DELAYED                KV_LOCK_DELAYED
#define KV_ENDED                  KV_SESSION_ENDED
#define KV_MAX_OWN_KEY_BYTES      KV_MAX_INTERNAL_KEY_BYTES
#define KV_NO                     KV_CONDITION_FAILED
#define KV_OUTDATED               KV_STALE_SEQUENCE
#define KV_OWN_HELD               KV_INTERNAL_LOCK
#define KV_OWN_NUMBER             KV_INTERNAL_SEQUENCE
#define KV_OWN_SESSION            KV_INTERNAL_SESSION
#define KV_RESTORE_BAD            KV_RESTORE_INVALID
#define KV_TOO_MUCH               KV_TXN_TOO_LARGE
#define RAFT_MOST_INDEX           RAFT_MAX_INDEX
#define RAFT_MOST_TERM            RAFT_MAX_TERM
#define SNAPSHOT_HEADER_MORE      SNAPSHOT_HEADER_V2_EXTRA_BYTES
#define SNAPSHOT_PAIR_MORE        SNAPSHOT_PAIR_V2_EXTRA_BYTES
#define kv_apply_some             kv_apply_step
#define kv_carry_out              kv_execute
#define kv_change_put             kv_mutate_put
#define kv_change_put_key         kv_mutate_put_key
#define kv_change_remove          kv_mutate_remove
#define kv_change_remove_keys     kv_mutate_remove_keys
#define kv_change_unlock          kv_mutate_unlock
#define kv_each                   kv_visitor
#define kv_end_rest               kv_end_unfinished_apply
#define kv_exchange               kv_replace_map
#define kv_is_clients_session     kv_is_client_session
#define kv_is_own                 kv_is_internal_key
#define kv_let_go_more            kv_release_more_locks
#define kv_own                    kv_internal_kind
#define kv_own_put                kv_internal_put
#define kv_own_range              kv_internal_range
#define kv_rest                   kv_unfinished_apply
#define kv_session_lives          kv_session_exists
#define kv_shown                  kv_visible_state
#define kv_snapshot_move          kv_snapshot_rebase
#define kv_tell_all               kv_notify_all_watchers
#define kv_tell_watchers          kv_notify_watchers
#define kv_tree_cut               kv_tree_remove
#define kv_tree_hold              kv_tree_retain
#define kv_tree_let_go            kv_tree_release_later
#define raft_lend_entries         raft_attach_entries
#define raft_log_mark             raft_entry_info
#define raft_may_stand            raft_may_campaign
#define raft_message_makes_sense  raft_message_is_valid
#define raft_note_answer          raft_record_reply
#define raft_send_piece           raft_send_chunk
#define raft_settings_make_sense  raft_settings_are_valid
#define raft_shadow               raft_state_before
#define raft_shadow_of            raft_capture_state
#define raft_snapshot_makes_sense raft_snapshot_is_valid
#define raft_take_promise         raft_record_lease_promise
#define raft_votes_suffice        raft_has_vote_quorum
#define raft_writes_vote          raft_vote_is_being_persisted

#endif
