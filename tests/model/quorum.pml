/* Who counts towards a quorum. README.md explains the abstraction; check_quorum.py sets the parameters.
 *
 * A set of nodes is a bit mask over the indexes of node[]. A set of records, and so a log, is a bit mask too:
 * records are numbered in the order in which they are proposed. */

/* ---- parameters, read from the environment so that one compiled verifier serves every scenario */

hidden byte old_rule;        /* 1: the rule before feature level 5, without founding record and introductions */
hidden byte nodes;           /* at most 5 */
hidden byte founders;        /* how many of the nodes are the first members; the others are newcomers */
hidden byte founded;         /* 1: begin after the first start, with all founders in sync */
hidden byte change_size;     /* how many nodes one membership change may add and remove */
hidden byte auto_bootstrap;  /* the configuration key */
hidden byte introductions;   /* 0: no node ever learns of a commit, which allows more runs in fewer states */
hidden byte files, fault_kinds, not_assumed, left_out, properties;  /* see the groups below */
hidden byte tracing;

/* What is left of the bounds. */
byte elections, writes, changes, faults;

/* Files: what `members` may list when a node starts. */
#define STALE_FILES 0  /* the founders */
#define EARLY_FILES 1  /* the founders, but a newcomer's file lists all nodes */
#define ANY_FILES 2    /* any nodes, and others after each restart */

/* Faults */
#define WIPE 1
#define CORRUPTION 2
#define MOVE 4
#define OLD_COPY 8
#define SNAPSHOT 16

/* Assumptions: the limits of the rule, which README.md spells out. */
#define MEMBER_CALLS 1
#define FIRST_FILES_OVERLAP 2
#define NEW_ONLY_AT_FIRST_START 4
#define FOUNDING_RECORD_ARRIVES 8
#define SOME_COPY_IS_CURRENT 16
#define SNAPSHOT_IS_NOTICED 32

/* Safeguards: parts of the present rule that a search can leave out, to show that each is needed. */
#define VOTER_WITNESSES 1
#define WITNESSES_REMEMBER 2
#define NON_VOTER_WITNESSES 4
#define SAME_VOTERS 8

/* Properties */
#define NO_LOST_WRITE 1
#define ONE_HISTORY 2
#define NO_DELETION 4
#define SNAPSHOTS_WAIT 16  /* must be violated: a quorum of snapshots enters an epoch */
#define NO_PROGRESS 8  /* must be violated: some run uses up the bounds and still commits */

#define ASSUMED(which) (!(not_assumed & (which)))
#define APPLIES(which) (!(left_out & (which)))
#define CHECKED(which) (properties & (which))

/* ---- state */

#define LOOKING 0  /* or following, or down: see "Crashes and partitions" in README.md */
#define ENTERED 1  /* it has entered its epoch as the leader */
#define SERVING 2

typedef Node {
  byte log;
  byte known;     /* the members records that it knows to be committed */
  byte accepted;  /* accepted_epoch */
  byte current;   /* current_epoch; 0: blank */
  byte role;
  byte founded_in;  /* the epoch of the founding record in its log */
  /* Lists of members are stored with the nodes that they name, so that sorting the nodes renames them everywhere. */
  byte listed;    /* the members records whose new list names this node */
  byte former;    /* the members records whose old list names this node */
  bit founder;
  bit leads_by_other_file;  /* it leads without a members record, and its file does not list just the founders */
  bit in_other_file;        /* that leader's file lists this node */
  bit is_new;  /* the operator's mark */
  bit lost;
  bit copied;
  bit rolled_back;  /* it runs on an older state; no node can read this */
  /* The copy or snapshot that the operator has taken; image_current 0: none. */
  byte image_log, image_known, image_accepted, image_current
}

Node node[5];
byte records;  /* how many were proposed */
byte members_records, joint_records, founding_records;
byte committed;        /* what any leader has acknowledged; no node can read this */
byte committed_in[8];  /* by which epoch */

/* The choices of one step, 0 between steps. */
byte self, other, list, former, chosen, candidates;

/* Scratch values, never kept across a choice. */
hidden byte i, r, last, epoch, newest_epoch, present, callers, copies, forgetful, passes, dropped, allowed;
hidden byte size[32], highest[256], name[5];

c_decl {
  \#include <stdlib.h>
  \#define PARAMETER(key) atoi(getenv(key))
}

/* ---- sets */

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define EVERYONE (BIT(nodes) - 1)
#define THOSE(p) ((p(0) | p(1) << 1 | p(2) << 2 | p(3) << 3 | p(4) << 4) & EVERYONE)
#define EACH(n, set, action) \
  n = 0; do :: n < nodes -> if :: HAS(set, n) -> action :: else fi; n++ :: else -> break od; skip

#define VOTERS (list | former)
#define MAJORITY(set, of) (2 * size[(set) & (of)] > size[of])
#define QUORUM(set) (MAJORITY(set, list) && MAJORITY(set, former))
#define QUORUM_OF_EITHER(set) (MAJORITY(set, list) || MAJORITY(set, former))

/* ---- what is true of node n, as the leader `self` sees it */

#define FOUNDER(n) node[n].founder
#define IN_OTHER_FILE(n) node[n].in_other_file
#define LEADS_BY_OTHER_FILE(n) node[n].leads_by_other_file
#define LISTED(n) ((node[n].listed & last) != 0)
#define FORMER(n) ((node[n].former & last) != 0)
#define BLANK(n) (node[n].current == 0)
#define EMPTY(n) (node[n].log == 0)
#define HAS_COMMITTED(n) ((node[n].log & committed) != 0)
#define LEADS(n) (node[n].role != LOOKING)
#define NEW(n) node[n].is_new
#define LOST(n) node[n].lost
#define COPIED(n) node[n].copied
#define ROLLED_BACK(n) node[n].rolled_back
#define ON_SNAPSHOT(n) (node[n].rolled_back && !node[n].copied)
#define OUTDATED(n) (ON_SNAPSHOT(n) && ASSUMED(SNAPSHOT_IS_NOTICED))
#define FORGETFUL(n) (BLANK(n) || COPIED(n) || OUTDATED(n))
#define ENSEMBLE_ID(n) (node[n].known & founding_records)
#define LINKS(n) (!ENSEMBLE_ID(n) || !ENSEMBLE_ID(self) || ENSEMBLE_ID(n) == ENSEMBLE_ID(self))
#define ANNOUNCES_NEWS(n) (LINKS(n) && (node[n].known & ~node[self].log) != 0)
#define OTHER_FOUNDING(n) (node[n].log & founding_records & ~node[self].log)
#define CANNOT_JOIN(n) (ENSEMBLE_ID(self) && OTHER_FOUNDING(n) && node[n].founded_in >= node[self].founded_in)
#define HISTORY(n) (node[n].current * 256 + node[n].log)
#define MAY_MEET(n) (LINKS(n) && HISTORY(n) <= HISTORY(self))
#define MAY_PROMISE(n) (LINKS(n) && node[n].accepted <= node[self].current)
/* learner::on_leader_info: a node without a vote may go back on its promise. */
#define ACCEPTS_EPOCH(n) ((HAS(VOTERS, n) -> node[n].accepted : node[n].current) <= node[self].current)
#define MAY_LEARN(n) (LINKS(n) && ACCEPTS_EPOCH(n) && (old_rule || !(ANNOUNCES_NEWS(n) || CANNOT_JOIN(n))))
#define FOLLOWS(n) (MAY_PROMISE(n) && node[n].current == node[self].current && !FORGETFUL(n))
#define IN_SYNC(n) (FOLLOWS(n) && node[n].log == node[self].log)

inline choose_node(n, set) {
  if
  :: HAS(set, 0) -> n = 0
  :: HAS(set, 1) -> n = 1
  :: HAS(set, 2) -> n = 2
  :: HAS(set, 3) -> n = 3
  :: HAS(set, 4) -> n = 4
  fi
}

/* Adds any subset of `candidates` to `chosen`. */
inline choose_subset() {
  do
  :: candidates ->
    if
    :: d_step { chosen = chosen | highest[candidates]; candidates = candidates - highest[candidates] }
    :: candidates = candidates - highest[candidates]
    fi
  :: else -> break
  od;
  skip
}

inline print_set(set) {
  if
  :: tracing -> printf("{"); EACH(i, set, printf(" %d", name[i])); printf(" }")
  :: else
  fi
}

/* member_history: the last members record in the log decides, committed or not. Without a record, the file decides. */
inline read_membership() {
  last = highest[node[self].log & members_records];
  list = (last -> THOSE(LISTED) : (node[self].leads_by_other_file -> THOSE(IN_OTHER_FILE) : THOSE(FOUNDER)));
  former = (last & joint_records -> THOSE(FORMER) : list)
}

inline stop_leading(n) {
  node[n].role = LOOKING;
  node[n].leads_by_other_file = 0
}

inline promise(n, promised) {
  stop_leading(n);
  node[n].accepted = (promised > node[n].accepted -> promised : node[n].accepted)
}

inline enter_epoch(n, entered) {
  promise(n, entered);
  node[n].current = entered;
  node[n].is_new = 0;
  node[n].lost = 0;
  node[n].copied = 0;
  node[n].rolled_back = 0
}

/* ---- the rules: may `self` enter an epoch with the voters `present`? */

#define ALL_PRESENT (present == VOTERS)
/* Any other node may just have been restarted with the leader's list. */
#define KEEPS_FIRST_LIST(n) (ASSUMED(FIRST_FILES_OVERLAP) && !committed && FOUNDER(n))
#define LIST_OTHER_VOTERS (APPLIES(SAME_VOTERS) && list != THOSE(FOUNDER) -> THOSE(KEEPS_FIRST_LIST) : 0)

inline apply_old_rule() {
  passes = ((NEW(self) && QUORUM(present & THOSE(NEW))) ||
            (ALL_PRESENT && !(present & THOSE(LOST))) ||
            (ALL_PRESENT && !LOST(self) && !QUORUM(forgetful)) ||
            (!COPIED(self) && QUORUM(present & ~forgetful)))
}

/* verdict_of and bootstrap_verdict of discovery_quorum.cpp, branch by branch. */
inline apply_new_rule() {
  if
  :: (present | callers) & THOSE(ANNOUNCES_NEWS) -> passes = false
  :: else -> if
  :: !FORGETFUL(self) && QUORUM(present & ~forgetful) -> passes = true
  :: else -> if
  :: ALL_PRESENT && !BLANK(self) && (!(forgetful & ~copies) || !QUORUM_OF_EITHER(forgetful)) -> passes = true
  :: else -> if
  :: !EMPTY(self) || (present & (THOSE(LOST) | THOSE(OUTDATED) | LIST_OTHER_VOTERS)) -> passes = false
  :: else -> if
  :: ALL_PRESENT -> passes = NEW(self) || !BLANK(self) || auto_bootstrap
  :: else -> passes = NEW(self) && QUORUM(present & THOSE(NEW))
  fi fi fi fi fi
}

/* ---- steps of the protocol */

/* TRUNC, DIFF and NewLeader. */
inline synchronize(n) {
  printf("node %d synchronizes node %d\n", name[self], name[n]);
  /* A record that only a later epoch has committed, without this node, is an uncommitted proposal to the node. */
  dropped = 0;
  r = 0;
  do
  :: r < records ->
    if
    :: HAS(node[n].log & committed & ~node[self].log, r) && committed_in[r] <= node[n].current -> dropped++
    :: else
    fi;
    r++
  :: else -> break
  od;
  if
  :: CHECKED(NO_DELETION) && dropped -> printf("VIOLATION: committed data is deleted\n"); assert(false)
  :: else
  fi;
  node[n].log = node[self].log;
  node[n].founded_in = node[self].founded_in;
  node[n].known = (node[n].known | node[self].known) & node[self].log;
  enter_epoch(n, node[self].current)
}

/* Sets list and former from the configuration file of `self`. */
inline choose_file() {
  if
  :: files == STALE_FILES -> list = THOSE(FOUNDER)
  :: files == EARLY_FILES -> list = (FOUNDER(self) -> THOSE(FOUNDER) : EVERYONE)
  :: else ->
    chosen = BIT(self);
    candidates = EVERYONE & ~BIT(self);
    choose_subset();
    list = chosen
  fi;
  former = list
}

/* Whether `self` may stand for election, if its membership is `list` and `former`. */
inline check_candidacy() {
  last = highest[node[self].log & members_records];
  /* membership::may_lead */
  allowed = HAS(VOTERS, self) || (!(node[self].known & last) && FORMER(self));
  if
  :: !last && list != THOSE(FOUNDER) ->
    if
    :: !BLANK(self) && list == BIT(self) -> allowed = false  /* the file `not-alone` */
    :: KEEPS_FIRST_LIST(self) -> allowed = false
    :: ASSUMED(FIRST_FILES_OVERLAP) && !committed && !(list & THOSE(FOUNDER)) -> allowed = false
    :: ASSUMED(NEW_ONLY_AT_FIRST_START) && NEW(self) -> allowed = false
    :: ASSUMED(FOUNDING_RECORD_ARRIVES) && !old_rule && !BLANK(self) -> allowed = false
    :: else
    fi
  :: else
  fi
}

#define NO_VOTER_HAS_COMMITTED (committed && EMPTY(self) && !(VOTERS & THOSE(HAS_COMMITTED)))
#define SOLE_VOTER_ON_COPY ((COPIED(self) || OUTDATED(self)) && VOTERS == BIT(self))
#define OLD_COPIES_DECIDE (ALL_PRESENT && forgetful == copies && QUORUM_OF_EITHER(copies & THOSE(ROLLED_BACK)))

#define IS_CURRENT(n) (!(committed & ~node[n].log) && node[n].current >= newest_epoch)
#define NO_VOTER_IS_CURRENT (!(VOTERS & THOSE(IS_CURRENT)))

inline judge_answers() {
  forgetful = present & THOSE(FORGETFUL);
  copies = forgetful & ~THOSE(BLANK);
  newest_epoch = 0;
  r = 0;
  do
  :: r < records -> newest_epoch = (committed_in[r] > newest_epoch -> committed_in[r] : newest_epoch); r++
  :: else -> break
  od;
  callers = (ASSUMED(MEMBER_CALLS) && (NO_VOTER_HAS_COMMITTED || SOLE_VOTER_ON_COPY) -> THOSE(ANNOUNCES_NEWS) : 0);
  if
  :: old_rule -> apply_old_rule()
  :: else -> apply_new_rule()
  fi;
  /* With a caller, the rule has to cope. Without one, the assumptions exclude the run, under both rules alike. */
  if
  :: !callers && ASSUMED(MEMBER_CALLS) && NO_VOTER_HAS_COMMITTED -> passes = false
  :: !callers && ASSUMED(SOME_COPY_IS_CURRENT) && OLD_COPIES_DECIDE && NO_VOTER_IS_CURRENT -> passes = false
  :: else
  fi
}

/* Leaves in `candidates` the forgetful nodes that this discovery has witnessed. */
inline lead_new_epoch() {
  epoch = node[self].accepted;
  EACH(i, present, epoch = (node[i].accepted > epoch -> node[i].accepted : epoch));
  epoch++;
  elections--;
  printf("node %d enters epoch %d as leader of ", name[self], epoch);
  print_set(VOTERS);
  printf(" with ");
  print_set(present);
  printf("\n");
  if
  :: CHECKED(SNAPSHOTS_WAIT) && QUORUM(THOSE(OUTDATED)) -> printf("VIOLATION: snapshots serve\n"); assert(false)
  :: else
  fi;
  if
  :: ALL_PRESENT -> candidates = THOSE(FORGETFUL)
  :: else -> candidates = (NEW(self) && QUORUM(present & THOSE(NEW)) -> (present | ~VOTERS) & THOSE(NEW) : 0)
  fi;
  EACH(i, present, promise(i, epoch));
  enter_epoch(self, epoch);
  node[self].role = ENTERED;
  candidates = candidates & THOSE(MAY_LEARN) & ~BIT(self);
  if
  :: !(node[self].log & members_records) && list != THOSE(FOUNDER) ->
    /* The state has room for one such list. */
    EACH(i, THOSE(LEADS_BY_OTHER_FILE), stop_leading(i));
    EACH(i, EVERYONE, node[i].in_other_file = HAS(list, i));
    node[self].leads_by_other_file = 1
  :: else
  fi
}

/* Election and discovery among any subset of the voters. */
inline discover() {
  if
  :: !(node[self].log & members_records) -> choose_file()
  :: else
  fi;
  d_step {
    check_candidacy();
    chosen = BIT(self) & VOTERS;
    candidates = VOTERS & THOSE(MAY_MEET) & ~BIT(self);
    if
    :: !allowed || !QUORUM(chosen | candidates) -> chosen = 0; candidates = 0
    :: else
    fi
  };
  choose_subset();
  d_step {
    present = chosen;
    chosen = 0;
    if
    :: QUORUM(present) -> judge_answers()
    :: else -> passes = false
    fi;
    if
    :: passes -> lead_new_epoch()
    :: else
    fi
  };
  choose_subset();
  d_step { EACH(i, chosen, synchronize(i)) }
}

/* A node follows a leader that has entered its epoch. leader::has_witnesses decides on a forgetful node. */
inline follow() {
  choose_node(other, EVERYONE & ~BIT(self));
  d_step {
    allowed = MAY_LEARN(other);
    present = 0;
    if
    :: allowed && FORGETFUL(other) && HAS(VOTERS, other) && APPLIES(VOTER_WITNESSES) ->
      present = VOTERS & ~BIT(self);
      allowed = (!(present & ~THOSE(MAY_PROMISE)) &&
                 /* leader::check_quorum */
                 (node[self].role != SERVING || QUORUM(THOSE(FOLLOWS))) &&
                 (old_rule || !APPLIES(WITNESSES_REMEMBER) || !QUORUM_OF_EITHER(THOSE(FORGETFUL))))
    :: allowed && FORGETFUL(other) && !HAS(VOTERS, other) && !old_rule && APPLIES(NON_VOTER_WITNESSES) ->
      /* The witnesses' promises are not recorded: they could only rule out later steps. */
      allowed = QUORUM(THOSE(MAY_PROMISE) & ~THOSE(FORGETFUL))
    :: else
    fi;
    if
    :: allowed ->
      EACH(i, present, promise(i, node[self].current));
      synchronize(other)
    :: else
    fi
  }
}

/* A quorum has the leader's log: the leader serves, and acknowledges all of its log. */
inline commit() {
  printf("node %d serves and commits its log with ", name[self]);
  print_set(THOSE(IN_SYNC));
  printf("\n");
  if
  :: CHECKED(ONE_HISTORY) && (committed & ~node[self].log) && (node[self].log & ~committed) ->
    printf("VIOLATION: two histories serve\n");
    assert(false)
  :: CHECKED(NO_LOST_WRITE) && (committed & ~node[self].log) ->
    printf("VIOLATION: an acknowledged write is lost\n");
    assert(false)
  :: CHECKED(NO_PROGRESS) && !elections && !writes && !changes && !faults ->
    printf("VIOLATION: a leader commits after the bounds are used up\n");
    assert(false)
  :: else
  fi;
  r = 0;
  do
  :: r < records ->
    committed_in[r] = (HAS(node[self].log & ~committed, r) -> node[self].current : committed_in[r]);
    r++
  :: else -> break
  od;
  committed = committed | node[self].log;
  node[self].known = (introductions -> node[self].log & members_records : 0);
  node[self].role = (HAS(VOTERS, self) -> SERVING : LOOKING)
}

inline append() {
  assert(records < 8);
  node[self].log = node[self].log | BIT(records);
  records++
}

inline append_members(voters) {
  printf("node %d proposes the members ", name[self]);
  print_set(voters);
  printf("\n");
  EACH(i, voters, node[i].listed = node[i].listed | BIT(records));
  EACH(i, VOTERS, node[i].former = node[i].former | BIT(records));
  members_records = members_records | BIT(records);
  node[self].leads_by_other_file = 0;
  append()
}

inline found() {
  printf("founding record: ");
  founding_records = founding_records | BIT(records);
  node[self].founded_in = node[self].current;
  append_members(list)
}

inline begin_change() {
  candidates = list | THOSE(FOLLOWS);
  choose_subset();
  d_step {
    if
    :: chosen != list && size[chosen ^ list] <= change_size && MAJORITY(THOSE(FOLLOWS), chosen) ->
      changes--;
      joint_records = joint_records | BIT(records);
      printf("joint consensus: ");
      append_members(chosen)
    :: else
    fi
  }
}

/* ---- steps of the operator and of the disks */

inline replace_data(new_log, new_known, new_accepted, new_current) {
  faults--;
  stop_leading(self);
  node[self].log = new_log;
  node[self].founded_in = (new_log -> node[self].founded_in : 0);
  node[self].known = new_known;
  node[self].accepted = new_accepted;
  node[self].current = new_current;
  node[self].is_new = 0;
  node[self].lost = 0;
  node[self].copied = 0;
  node[self].rolled_back = 0
}

inline put_image_back(is_copy) {
  replace_data(node[self].image_log, node[self].image_known, node[self].image_accepted, node[self].image_current);
  node[self].copied = is_copy;
  node[self].rolled_back = 1;
  node[self].image_log = 0;
  node[self].image_known = 0;
  node[self].image_accepted = 0;
  node[self].image_current = 0
}

#define HAS_IMAGE(n) (node[n].image_current != 0)
#define IMAGE_IS_OLD \
  (HAS_IMAGE(self) && (node[self].image_log != node[self].log || node[self].image_accepted != node[self].accepted))
/* Each image reserves one fault. */
#define MAY_FAIL(kinds) (faults > size[THOSE(HAS_IMAGE)] && (fault_kinds & (kinds)))

/* ---- the search */

inline read_parameters() {
  c_code {
    old_rule = PARAMETER("old_rule");
    nodes = PARAMETER("nodes");
    founders = PARAMETER("founders");
    founded = PARAMETER("founded");
    files = PARAMETER("files");
    change_size = PARAMETER("change_size");
    fault_kinds = PARAMETER("fault_kinds");
    auto_bootstrap = PARAMETER("auto_bootstrap");
    not_assumed = PARAMETER("not_assumed");
    introductions = PARAMETER("introductions");
    left_out = PARAMETER("left_out");
    properties = PARAMETER("properties");
    tracing = PARAMETER("tracing");
    now.elections = PARAMETER("elections");
    now.writes = PARAMETER("writes");
    now.changes = PARAMETER("changes");
    now.faults = PARAMETER("faults");
    for (int set = 1; set < 256; set++) highest[set] = set == 1 ? 1 : 2 * highest[set / 2];
    for (int set = 1; set < 32; set++) size[set] = size[set / 2] + set % 2;
    for (int n = 0; n < 5; n++) name[n] = n + 1;
  }
}

/* Symmetry reduction: no step depends on a node's index, so the order of node[] does not matter. */
inline sort_nodes() {
  c_code {
    for (int end = 1; end < nodes; end++)
      for (int n = end; n > 0 && memcmp(&now.node[n - 1], &now.node[n], sizeof(struct Node)) > 0; n--) {
        struct Node moved;
        memcpy(&moved, &now.node[n], sizeof moved);
        memcpy(&now.node[n], &now.node[n - 1], sizeof moved);
        memcpy(&now.node[n - 1], &moved, sizeof moved);
        uchar its_name = name[n];
        name[n] = name[n - 1];
        name[n - 1] = its_name;
      }
  }
}

inline end_step() {
  d_step { self = 0; other = 0; list = 0; former = 0; chosen = 0; candidates = 0 };
  sort_nodes()
}

#define LACKS_COMMITTED(n) ((committed & ~node[n].log) != 0)
/* With no election left, a sole leader that has every commit can violate nothing: the run need not go on. */
#define IS_DECIDED \
  (!elections && !CHECKED(NO_PROGRESS) && size[THOSE(LEADS)] <= 1 && !(THOSE(LEADS) & THOSE(LACKS_COMMITTED)))
#define SETTLED (node[self].role == SERVING && !(node[self].log & ~committed))
#define NEEDS_FOUNDING (!old_rule && !(node[self].log & founding_records))
#define IS_JOINT (highest[node[self].log & members_records] & joint_records)

active proctype ensemble() {
  atomic {
    read_parameters();
    d_step { EACH(i, BIT(founders) - 1, node[i].founder = 1) };
    if
    :: founded ->
      d_step {
        read_membership();
        enter_epoch(self, 1);
        if
        :: !old_rule -> found()
        :: else
        fi;
        EACH(i, list & ~BIT(self), synchronize(i));
        commit();
        EACH(i, list, node[i].known = node[self].known)
      }
    :: else ->
      candidates = (ASSUMED(NEW_ONLY_AT_FIRST_START) -> THOSE(FOUNDER) : EVERYONE);
      choose_subset();
      d_step {
        EACH(i, chosen, node[i].is_new = 1);
        printf("marked new: ");
        print_set(chosen);
        printf("\n")
      }
    fi;
    end_step()
  };
end:
  do
  :: atomic {
      !IS_DECIDED ->
      choose_node(self, EVERYONE);
      d_step { read_membership() };
      if
      :: elections && !LOST(self) -> discover()
      :: node[self].role != LOOKING && nodes > 1 -> follow()
      :: d_step { node[self].role != LOOKING && !SETTLED && QUORUM(THOSE(IN_SYNC)) -> commit() }
      :: d_step { SETTLED && NEEDS_FOUNDING -> found() }
      :: d_step { SETTLED && IS_JOINT -> append_members(list) }
      :: SETTLED && !NEEDS_FOUNDING && !IS_JOINT && changes -> begin_change()
      :: d_step {
          SETTLED && !NEEDS_FOUNDING && writes ->
          printf("node %d proposes a write\n", name[self]);
          writes--;
          append()
        }
      :: d_step {
          MAY_FAIL(WIPE) && node[self].accepted ->
          printf("node %d is wiped\n", name[self]);
          replace_data(0, 0, 0, 0)
        }
      :: d_step {
          MAY_FAIL(CORRUPTION) && !BLANK(self) ->
          printf("node %d sets its corrupt data aside\n", name[self]);
          replace_data(0, 0, 0, 0);
          node[self].lost = 1
        }
      :: d_step {
          MAY_FAIL(MOVE) && !BLANK(self) && !COPIED(self) ->
          printf("node %d is moved\n", name[self]);
          faults--;
          stop_leading(self);
          node[self].copied = 1
        }
      :: d_step {
          MAY_FAIL(OLD_COPY | SNAPSHOT) && !BLANK(self) && !HAS_IMAGE(self) && !COPIED(self) && !ROLLED_BACK(self) ->
          printf("an image of node %d is taken\n", name[self]);
          node[self].image_log = node[self].log;
          node[self].image_known = node[self].known;
          node[self].image_accepted = node[self].accepted;
          node[self].image_current = node[self].current
        }
      :: d_step {
          (fault_kinds & OLD_COPY) && IMAGE_IS_OLD ->
          printf("node %d is put on its old copy\n", name[self]);
          put_image_back(1)
        }
      :: d_step {
          (fault_kinds & SNAPSHOT) && IMAGE_IS_OLD ->
          printf("node %d is put back to its snapshot\n", name[self]);
          put_image_back(0)
        }
      :: else
      fi;
      end_step()
    }
  od
}
