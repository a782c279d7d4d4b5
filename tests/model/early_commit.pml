/* Early commit (cluster/zab/early_commit.cpp): node 2, the origin, counts quorums by itself while node 1 leads epoch 1.
 * At any step a quorum may elect a leader of epoch 2. Unlike the other models, this one has messages and unsynced records. */

/* Safeguards */
#define LEADER_SYNCS 1   /* a proposal says nothing about the leader's disk */
#define ORIGIN_SYNCS 2   /* the origin counts only what is on its own disk */
#define SAME_EPOCH 4     /* reports of another epoch do not count */
#define VOTERS_ONLY 8    /* an observer or an unbound replacement does not count itself */
#define NEW_MEMBERS 16   /* the origin does not count by the old list once its log has a change */
#define REPLY_FIRST 32   /* a reply leaves before later proposals, and not when it is confirmed */
#define LAST_PROPOSED 64 /* a reply waits for all that was proposed, and not only for what the leader has committed */
#define FRESH_ROUND 128  /* only reports of a round that began after the request confirm its reply */

#define NO_LOST_WRITE 1
#define ONE_HISTORY 2 /* here: a reply shows every acknowledged write, and none that was proposed after it */
#define NO_PROGRESS 8

/* Parameters. With `changes`, records 1 and 2 replace the origin by the last node, by joint consensus. */
hidden byte nodes, records, reads, changes, observer, left_out, properties;
hidden byte n, set, size[32];

#define LEADER 0
#define ORIGIN 1
#define OF_EPOCH_2 9 /* a position beyond all records of epoch 1 */

mtype = { proposal, progress, commit, reply, idle, asked, answered, sent, held, done };
chan connection = [3] of { mtype, byte }; /* from the leader to the origin */

byte proposed, committed, reported; /* the leader */
byte received, leader_report, known, decided; /* the origin; `known` is the leader's last commit */
byte synced[5];
byte promised; /* the nodes that have promised epoch 2, and lost what they had not synced */
byte history;  /* the initial history of epoch 2 */
byte pinged;   /* the nodes that were in epoch 1 during the read's round */
byte must_see, after;
mtype request = idle;
bool was_early;
byte pick, voters;

c_decl {
  \#include <stdlib.h>
  \#define PARAMETER(key) atoi(getenv(key))
}

#define BIT(i) (1 << (i))
#define HAS(of, i) (((of) >> (i)) & 1)
#define APPLIES(which) (!(left_out & (which)))
#define WHEN(condition, action) if :: condition -> action :: else fi
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define COLLECT(condition) set = 0; for (n : 0 .. nodes - 1) { set = set | ((condition) != 0) << n }; skip
#define CHECK(property, holds, text) WHEN((properties & property) && !(holds), printf(text); assert(false))

#define OLD (BIT(nodes - changes) - 1 - observer * BIT(ORIGIN))
#define NEW (BIT(nodes) - 1 - BIT(ORIGIN))
#define MAJORITY(ids, of) (2 * size[(ids) & (of)] > size[of])
/* By the members of a log with so many records. */
#define QUORUM(ids, log) ((changes * log >= 2 || MAJORITY(ids, OLD)) && (changes * log == 0 || MAJORITY(ids, NEW)))
#define SETTLED (changes * received == 0 || known >= 2)
#define ORIGIN_QUORUM(ids) \
  (!APPLIES(VOTERS_ONLY) -> 2 * size[ids] > size[OLD] : \
  (!APPLIES(NEW_MEMBERS) -> QUORUM(ids, 0) : SETTLED && QUORUM(ids, received)))
#define IN_EPOCH_1(i) (!HAS(promised, i))
/* A voter's report may arrive at any later time, so the origin may use any position that the voter has reached. */
#define REPORT(i) \
  (i == LEADER -> (APPLIES(LEADER_SYNCS) -> leader_report : received) : \
  (i == ORIGIN -> (APPLIES(ORIGIN_SYNCS) -> synced[i] : received) : \
  (IN_EPOCH_1(i) || APPLIES(SAME_EPOCH) -> synced[i] : OF_EPOCH_2)))

inline release() {
  printf("the origin answers the read as of record %d\n", after);
  CHECK(ONE_HISTORY, after >= must_see, "VIOLATION: a linearizable read is stale\n");
  CHECK(ONE_HISTORY, after >= decided || !APPLIES(LAST_PROPOSED), "VIOLATION: a later write overtakes a reply\n");
  request = done
}

inline decide(position) {
  WHEN(request == held && after < position, release());
  decided = MAX(decided, position)
}

inline elect() {
  COLLECT(HAS(voters, n) && synced[n] > synced[pick]);
  if
  :: HAS(voters, pick) && set == 0 && QUORUM(voters, synced[pick]) ->
    promised = voters;
    history = synced[pick];
    printf("node %d leads epoch 2 with %d records, and acknowledges a write\n", pick + 1, history)
  :: else
  fi
}

init {
  d_step {
    c_code {
      nodes = PARAMETER("nodes");
      records = PARAMETER("records");
      reads = PARAMETER("reads");
      changes = PARAMETER("changes");
      observer = PARAMETER("observer");
      left_out = PARAMETER("left_out");
      properties = PARAMETER("properties");
    };
    for (n : 1 .. 31) { size[n] = size[n >> 1] + (n & 1) };
    skip
  };
end:
  do
  :: atomic {
    if
    :: IN_EPOCH_1(LEADER) && nfull(connection) ->
      if
      :: proposed < records && (changes * proposed != 1 || committed == 1) ->
        proposed++;
        printf("the leader proposes record %d\n", proposed);
        connection!proposal(proposed)
      :: reported < synced[LEADER] ->
        reported = synced[LEADER];
        connection!progress(reported)
      :: d_step {
          COLLECT(synced[n] > committed);
          WHEN(QUORUM(set, proposed) && request != answered, committed++; connection!commit(committed))
        }
      :: request == asked ->
        after = (APPLIES(LAST_PROPOSED) -> proposed : committed);
        /* The worst case: every node that can still answer the round does so. */
        pinged = (APPLIES(FRESH_ROUND) -> 31 - promised : 31);
        request = answered;
        WHEN(APPLIES(REPLY_FIRST), request = sent; connection!reply(0))
      :: request == answered ->
        request = sent;
        connection!reply(0)
      fi
    :: IN_EPOCH_1(ORIGIN) ->
      if
      :: connection?proposal(received)
      :: connection?progress(leader_report)
      :: connection?commit(known) -> decide(known)
      :: connection?reply(_) -> request = held
      :: d_step {
          COLLECT(REPORT(n) > decided);
          if
          :: HAS(set, LEADER) && ORIGIN_QUORUM(set) ->
            decide(decided + 1);
            was_early = was_early || (properties == NO_PROGRESS && decided > committed);
            printf("the origin acknowledges record %d\n", decided)
          :: else
          fi
        }
      :: request == idle && reads ->
        must_see = (promised -> OF_EPOCH_2 : MAX(decided, committed));
        printf("a client sends a linearizable read to the origin\n");
        request = asked
      :: request == held && ORIGIN_QUORUM(pinged) -> release()
      fi
    :: select (pick : 0 .. nodes - 1);
      if
      :: IN_EPOCH_1(pick) && synced[pick] < (pick == ORIGIN -> received : proposed) ->
        synced[pick]++;
        printf("node %d syncs record %d\n", pick + 1, synced[pick])
      :: !promised ->
        select (voters : 1 .. BIT(nodes) - 1);
        elect()
      :: else
      fi
    fi;
    pick = 0;
    voters = 0;
    CHECK(NO_LOST_WRITE, !promised || history >= MAX(decided, committed), "VIOLATION: an acknowledged write is lost\n");
    CHECK(NO_PROGRESS, !(was_early && decided == records && promised && (!reads || request == done)), "VIOLATION: none\n")
  }
  od
}
