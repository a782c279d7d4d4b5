/* Which machine counts for a node id. README.md explains the abstraction; check_quorum.py sets the parameters.
 *
 * Sets of nodes and of records are bit masks, as in quorum.pml. Each step first connects at most one machine of each
 * node, so that within a step a set of nodes is also a set of machines. */

/* ---- parameters, read from the environment */

hidden byte old_rule;  /* 1: the rule before feature level 6, under which every machine counts as bound */
hidden byte nodes;     /* at most 5 */
hidden byte founders;  /* how many of the nodes are the first members */
hidden byte machines;  /* how many one node can have, at most MACHINES */
hidden byte max_records;  /* no members record is proposed beyond this many records of any kind */
hidden byte late_return;  /* 1: a node's first machine stays down from its replacement until the last fault */
hidden byte fault_kinds, not_assumed, left_out, properties;  /* see the groups below */
hidden byte tracing;

/* What is left of the bounds. Each new machine of a node is one fault. */
byte elections, writes, changes, faults;

/* Faults: what a new machine starts with. */
#define EMPTY 1
#define COPY 2
#define EARLIER 4  /* not a new machine: a retired directory is back at its member's address */

/* Assumptions: the limits of the rule, which README.md spells out. */
#define MOVED_QUORUM_STAYS_DOWN 1
#define OLD_COPIES_ARE_NO_QUORUM 2
#define OLD_HALF_MEETS_NO_REPLACEMENTS 4

/* Safeguards: parts of the rule that a search can leave out. */
#define BOUND_DISCOVERY 1
#define BOUND_WITNESSES 2
#define BOUND_COMMIT 4
#define COMMITTED_TABLE 8
#define LATER_TABLES 16
#define ONLY_AT_ITS_ADDRESS 32
#define ONLY_COPIES_MOVE 64
#define HALF_NEEDS_EVERY_VOTER 128

/* Properties */
#define NO_LOST_WRITE 1
#define ONE_HISTORY 2
#define NEVER_REJOINS 16  /* must be violated: a retired directory is bound again, and commits */
#define NEEDS_EVERY_WITNESS 32  /* must be violated: a rebuilt voter is synchronized while another voter is absent */
#define NO_PROGRESS 8  /* must be violated: some run uses up the bounds and still commits */

#define ASSUMED(which) (!(not_assumed & (which)))
#define APPLIES(which) (!(left_out & (which)))
#define CHECKED(which) (properties & (which))

/* ---- state */

#define MACHINES 3

typedef Machine {
  byte log;
  byte known;       /* the last members record that it knows to be committed */
  byte accepted;    /* accepted_epoch */
  byte current;     /* current_epoch; 0: blank */
  byte bound_in;    /* the members records whose table names this instance */
  byte retired_in;  /* the members records that retire it */
  bit exists;
  bit leads;
  bit serves;
  bit copied;       /* until it enters an epoch */
  bit began_as_copy;
  bit is_back;      /* at its member's address, after it was retired */
  /* Only the assumptions read these. */
  bit started;
  bit replaced;     /* a step without a bound quorum has counted another machine in its place */
  bit stays_down
}

typedef Node {
  Machine machine[MACHINES];
  byte listed;  /* the members records whose new list names this node */
  byte former   /* the members records whose old list names this node */
}

Node node[5];
byte records;  /* how many were proposed */
byte members_records, joint_records;
byte committed;  /* what any leader has acknowledged; no node can read this */

mtype = { DISCOVER, WITNESS, COMMIT, PROPOSE };

/* The choices of one step, 0 between steps. */
mtype step;
byte self, other, next, list, former, present, spared, decided;
byte connected[5];  /* which machine of each present node */

/* Scratch values, never kept across a choice. */
hidden byte i, k, last, tables, epoch, passes, prefix, binds, forgetful, threats;
hidden byte bound, retired, blank, copied, began_as_copy, replaced, outdated, unused;
hidden byte size[32], highest[256], name[5];

c_decl {
  \#include <stdlib.h>
  \#define PARAMETER(key) atoi(getenv(key))
}

#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) >> (n)) & 1)
#define EVERYONE (BIT(nodes) - 1)
#define EACH(n, set, action) \
  n = 0; do :: (set) >> n -> if :: HAS(set, n) -> action :: else fi; n++ :: else -> break od; skip
#define EACH_SIBLING(n, action) EACH(k, BIT(MACHINES) - 1 - BIT(connected[n]), action)
#define WHEN(condition, action) if :: condition -> action :: else fi
#define ADD_IF(condition, set, n) set = set | ((condition) != 0) << (n)

#define VOTERS (list | former)
#define MAJORITY(set, of) (2 * size[(set) & (of)] > size[of])
#define QUORUM(set) (MAJORITY(set, list) && MAJORITY(set, former))
/* could_have_committed_alone */
#define QUORUM_OF_EITHER(set) (MAJORITY(set, list) || MAJORITY(set, former))
#define ALL_PRESENT (!(VOTERS & ~present))
#define UNBOUND (VOTERS & present & ~bound)

#define PEER(n) node[n].machine[connected[n]]
#define SIBLING(n) node[n].machine[k]
#define LEADER PEER(self)
#define HISTORY(m) (m.current * 256 + m.log)
#define LAST_RECORD highest[LEADER.log & members_records]
/* The machines of node 1 are 1a, 1b and 1c. */
#define NAME(n) name[n], 'a' + connected[n]

inline print_machines(set) {
  WHEN(tracing, printf("{"); EACH(i, set, printf(" %d%c", NAME(i))); printf(" }\n"))
}

/* ---- who takes part in a step */

inline choose_node(n, set) {
  if
  :: HAS(set, 0) -> n = 0
  :: HAS(set, 1) -> n = 1
  :: HAS(set, 2) -> n = 2
  :: HAS(set, 3) -> n = 3
  :: HAS(set, 4) -> n = 4
  fi
}

/* An empty machine comes into being when it first takes part. */
#define MAY_RUN(n, m) \
  (node[n].machine[m].exists || (faults && (fault_kinds & EMPTY) && node[n].machine[m - 1].exists))

inline choose_machine(n) {
  if
  :: connected[n] = 0
  :: MAY_RUN(n, 1) -> connected[n] = 1
  :: machines > 2 && MAY_RUN(n, 2) -> connected[n] = 2
  fi
}

#define IS_DOWN(n) (PEER(n).stays_down || (late_return && faults && !connected[n] && node[n].machine[1].started))
#define MAY_PROMISE(n) (PEER(n).accepted <= LEADER.current)
#define FOLLOWS(n) \
  (MAY_PROMISE(n) && PEER(n).current == LEADER.current && !PEER(n).copied && !PEER(n).leads && \
   !(PEER(n).log & ~LEADER.log))
#define MAY_JOIN(n) \
  (!IS_DOWN(n) && \
   (step == DISCOVER -> HISTORY(PEER(n)) <= HISTORY(LEADER) : (step == WITNESS -> MAY_PROMISE(n) : FOLLOWS(n))))

/* Adds any machines that fit the step to `present`. */
inline connect() {
  do
  :: next == nodes -> break
  :: next < nodes && !HAS(present, next) && (HAS(VOTERS, next) || step == PROPOSE) ->
    choose_machine(next);
    if
    :: d_step { MAY_JOIN(next) -> present = present | BIT(next); next++ }
    :: else -> goto done
    fi
  :: next < nodes && (step == PROPOSE || QUORUM(present | EVERYONE & ~(BIT(next + 1) - 1))) -> next++
  :: else -> goto done
  od;
  skip
}

#define IS_RETIRED(n) ((PEER(n).retired_in & LEADER.log) && !(PEER(n).bound_in & last))

inline classify(n) {
  /* member_history::is_bound */
  tables = LEADER.log & members_records & ~(LEADER.known - 1);
  tables = (APPLIES(COMMITTED_TABLE) -> tables : last);
  tables = (APPLIES(LATER_TABLES) -> tables : LEADER.known);
  ADD_IF(old_rule || !(tables & (node[n].listed | node[n].former) & ~PEER(n).bound_in), bound, n);
  ADD_IF(IS_RETIRED(n) && !PEER(n).is_back, retired, n);
  ADD_IF(!PEER(n).current, blank, n);
  ADD_IF(PEER(n).copied, copied, n);
  ADD_IF(PEER(n).began_as_copy || (PEER(n).retired_in & LEADER.log), began_as_copy, n);
  ADD_IF(PEER(n).replaced || PEER(n).retired_in, replaced, n);
  ADD_IF(!PEER(n).exists, unused, n)
}

inline classify_present() {
  last = LAST_RECORD;
  bound = 0;
  retired = 0;
  blank = 0;
  copied = 0;
  began_as_copy = 0;
  replaced = 0;
  unused = 0;
  EACH(i, present, classify(i));
  forgetful = blank | copied
}

inline start(n) {
  printf("machine %d%c starts\n", NAME(n));
  faults = faults - !PEER(n).exists;
  PEER(n).exists = 1;
  PEER(n).started = 1
}

/* ---- the rule: may the leader take `step` with the machines `present`? */

#define UNBOUND_MAY_DECIDE (!APPLIES(ONLY_COPIES_MOVE) || !(UNBOUND & ~began_as_copy))

inline apply_rule() {
  if
  :: step == DISCOVER ->  /* verdict_of */
    WHEN(APPLIES(BOUND_DISCOVERY), forgetful = forgetful | UNBOUND);
    passes = ((!HAS(forgetful, self) && QUORUM(present & ~forgetful)) ||
              (ALL_PRESENT && (!QUORUM_OF_EITHER(forgetful) || (!blank && UNBOUND_MAY_DECIDE))))
  :: step == WITNESS ->  /* leader::has_witnesses */
    WHEN(APPLIES(BOUND_WITNESSES), forgetful = forgetful | UNBOUND & ~BIT(self));
    passes = (HAS(VOTERS, other) -> ALL_PRESENT && !QUORUM_OF_EITHER(forgetful) : QUORUM(present & ~forgetful));
    WHEN(HAS(blank & ~bound, other) && HAS(bound, self) && QUORUM(bound & ~forgetful), passes = true)
  :: step == COMMIT ->  /* leader::has_bound_quorum */
    passes = (QUORUM(present) &&
              (!APPLIES(BOUND_COMMIT) || QUORUM(bound) ||
               (!QUORUM_OF_EITHER(~bound) && (ALL_PRESENT || !APPLIES(HALF_NEEDS_EVERY_VOTER))) ||
               (ALL_PRESENT && UNBOUND_MAY_DECIDE)))
  fi;
  WHEN(APPLIES(ONLY_AT_ITS_ADDRESS) && retired, passes = false);
  WHEN(size[unused] > faults, passes = false)
}

#define IS_OLD_HALF(of) (2 * size[bound & (of)] == size[of] && !(bound & (of) & ~replaced))
#define IS_MOVED_QUORUM (ALL_PRESENT && QUORUM_OF_EITHER(UNBOUND) && !(UNBOUND & ~began_as_copy))
#define SIBLING_IS_AHEAD(n) (HISTORY(SIBLING(n)) > HISTORY(PEER(n)) || SIBLING(n).accepted > PEER(n).accepted)
#define SIBLING_IS_ORIGINAL(n) (SIBLING(n).started && (SIBLING(n).is_back || !(SIBLING(n).retired_in & committed)))

/* No assumption excludes a step with a retired instance at another address: the rule has to cope with it. */
inline apply_assumptions() {
  WHEN(ASSUMED(OLD_HALF_MEETS_NO_REPLACEMENTS) && ALL_PRESENT && !retired && (IS_OLD_HALF(list) || IS_OLD_HALF(former)),
       passes = false);
  WHEN(passes && !QUORUM(bound) && !QUORUM_OF_EITHER(UNBOUND),
       EACH(i, UNBOUND & ~retired, EACH_SIBLING(i, SIBLING(i).replaced = SIBLING(i).started)));
  if
  :: passes && !retired && IS_MOVED_QUORUM ->
    outdated = 0;
    EACH(i, UNBOUND, EACH_SIBLING(i, ADD_IF(SIBLING_IS_AHEAD(i), outdated, i)));
    WHEN(ASSUMED(OLD_COPIES_ARE_NO_QUORUM) && QUORUM_OF_EITHER(outdated), passes = false);
    WHEN(ASSUMED(MOVED_QUORUM_STAYS_DOWN) && passes,
         EACH(i, UNBOUND, EACH_SIBLING(i, WHEN(SIBLING_IS_ORIGINAL(i), SIBLING(i).stays_down = 1))))
  :: else
  fi
}

/* ---- steps */

inline promise(n, promised) {
  PEER(n).leads = 0;
  PEER(n).serves = 0;
  PEER(n).accepted = promised
}

inline synchronize(n) {
  printf("%d%c synchronizes %d%c\n", NAME(self), NAME(n));
  promise(n, LEADER.current);
  PEER(n).current = LEADER.current;
  PEER(n).log = LEADER.log;
  PEER(n).known = highest[(PEER(n).known | LEADER.known) & LEADER.log];
  PEER(n).copied = 0
}

inline lead_new_epoch() {
  epoch = 0;
  EACH(i, present, epoch = (PEER(i).accepted > epoch -> PEER(i).accepted : epoch));
  epoch++;
  elections--;
  printf("%d%c enters epoch %d with ", NAME(self), epoch);
  print_machines(present);
  EACH(i, present, promise(i, epoch));
  LEADER.current = epoch;
  LEADER.copied = 0;
  LEADER.leads = 1;
  /* discovery_quorum::spares_witnesses */
  WHEN(ALL_PRESENT && QUORUM_OF_EITHER(forgetful), spared = copied & ~BIT(self))
}

inline witness() {
  printf("%d%c has the witnesses ", NAME(other));
  print_machines(present & ~BIT(other));
  WHEN(CHECKED(NEEDS_EVERY_WITNESS) && HAS(VOTERS, other) && !ALL_PRESENT,
       printf("VIOLATION: a quorum has admitted a rebuilt voter\n"); assert(false));
  EACH(i, present & ~BIT(self), promise(i, LEADER.current));
  synchronize(other)
}

/* Establishes the epoch, confirms the leadership, and commits what all present machines hold. */
inline commit() {
  prefix = LEADER.log;
  EACH(i, present, prefix = prefix & PEER(i).log);
  printf("%d%c serves and commits %d records with ", NAME(self), size[prefix % 16] + size[prefix / 16]);
  print_machines(present);
  if
  :: CHECKED(ONE_HISTORY) && (committed & ~LEADER.log) && (prefix & ~committed) ->
    printf("VIOLATION: two histories serve\n");
    assert(false)
  :: CHECKED(NO_LOST_WRITE) && (committed & ~LEADER.log) ->
    printf("VIOLATION: an acknowledged write is lost\n");
    assert(false)
  :: CHECKED(NEVER_REJOINS) && LEADER.is_back && (LEADER.retired_in & LEADER.log) && HAS(bound, self) ->
    printf("VIOLATION: an earlier directory has rejoined\n");
    assert(false)
  :: CHECKED(NO_PROGRESS) && !elections && !writes && !changes && !faults && LEADER.known > 1 && !UNBOUND ->
    printf("VIOLATION: a leader commits after the bounds are used up\n");
    assert(false)
  :: else
  fi;
  committed = committed | prefix;
  LEADER.known = highest[LEADER.known | prefix & members_records];
  LEADER.leads = HAS(VOTERS, self) || LEADER.known != last;
  LEADER.serves = LEADER.leads
}

inline append() {
  assert(records < 8);
  LEADER.log = LEADER.log | BIT(records);
  records++
}

inline write_table_entry(n) {
  if
  :: HAS(binds, n) ->
    ADD_IF(true, PEER(n).bound_in, records);
    EACH_SIBLING(n, ADD_IF(SIBLING(n).bound_in & last, SIBLING(n).retired_in, records))
  :: else -> EACH(k, BIT(MACHINES) - 1, ADD_IF(SIBLING(n).bound_in & last, SIBLING(n).bound_in, records))
  fi
}

/* A binding record, or a record of a joint change that adds or removes the node `other`. */
inline propose_members() {
  former = list;
  WHEN(other < nodes, list = list ^ BIT(other));
  binds = 0;
  EACH(i, UNBOUND & ~retired | present & list & ~former & ~retired, ADD_IF(!(PEER(i).bound_in & last), binds, i));
  if
  :: last & joint_records -> passes = LEADER.known == last && list == former
  :: else -> passes = (list == former -> binds && present != BIT(self) : MAJORITY(present, list))
  fi;
  if
  :: passes ->
    WHEN(list != former, printf("joint consensus on node %d: ", name[other]); changes--);
    printf("%d%c proposes a members record that binds ", NAME(self));
    print_machines(binds);
    EACH(i, VOTERS, write_table_entry(i));
    EACH(i, list, ADD_IF(true, node[i].listed, records));
    EACH(i, former, ADD_IF(true, node[i].former, records));
    ADD_IF(list != former, joint_records, records);
    members_records = members_records | BIT(records);
    append()
  :: else
  fi
}

/* The copy may start at any later time, so it also stands for an old copy. */
inline copy_directory() {
  k = (node[self].machine[1].exists -> 2 : 1);
  printf("%d%c is copied to %d%c\n", NAME(self), name[self], 'a' + k);
  faults--;
  SIBLING(self).log = LEADER.log;
  SIBLING(self).known = LEADER.known;
  SIBLING(self).accepted = LEADER.accepted;
  SIBLING(self).current = LEADER.current;
  SIBLING(self).exists = 1;
  SIBLING(self).copied = 1;
  SIBLING(self).began_as_copy = 1
}

inline take_step() {
  classify_present();
  if
  :: step == PROPOSE -> propose_members()
  :: else ->
    apply_rule();
    WHEN(passes, apply_assumptions());
    WHEN(passes, EACH(i, present, WHEN(!PEER(i).started, start(i))));
    if
    :: passes && step == DISCOVER -> lead_new_epoch()
    :: passes && step == WITNESS -> witness()
    :: passes && step == COMMIT -> commit()
    :: else
    fi
  fi
}

/* ---- the search */

inline read_parameters() {
  c_code {
    old_rule = PARAMETER("old_rule");
    nodes = PARAMETER("nodes");
    founders = PARAMETER("founders");
    machines = PARAMETER("machines");
    max_records = PARAMETER("max_records");
    late_return = PARAMETER("late_return");
    fault_kinds = PARAMETER("fault_kinds");
    not_assumed = PARAMETER("not_assumed");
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

inline add_founder(n) {
  node[n].listed = 1;
  node[n].former = 1;
  PEER(n).log = 1;
  PEER(n).known = 1;
  PEER(n).bound_in = 1;
  PEER(n).accepted = 1;
  PEER(n).current = 1
}

/* Forgets the choices, and sorts the nodes as quorum.pml does. */
inline end_step() {
  c_code {
    now.step = now.self = now.other = now.next = now.list = now.former = now.present = now.spared = now.decided = 0;
    memset(now.connected, 0, sizeof now.connected);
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

/* With no election left, a sole leader that has every commit can violate nothing: the run need not go on. */
inline check_decided() {
  threats = 0;
  EACH(i, EVERYONE, EACH(k, BIT(MACHINES) - 1,
       WHEN(SIBLING(i).leads, threats = threats + (committed & ~SIBLING(i).log -> 2 : 1))));
  decided = !elections && !CHECKED(NO_PROGRESS | NEVER_REJOINS) && threats <= 1
}

active proctype ensemble() {
  atomic {
    read_parameters();
    d_step {
      EACH(i, EVERYONE, PEER(i).exists = 1; PEER(i).started = 1);
      EACH(i, BIT(founders) - 1, add_founder(i));
      records = 1;
      members_records = 1;
      committed = 1;
      LEADER.leads = 1;
      LEADER.serves = 1
    }
  };
end:
  do
  :: atomic {
      d_step { check_decided() };
      WHEN(decided, goto done);
      choose_node(self, EVERYONE);
      choose_machine(self);
      WHEN(!LEADER.current || IS_DOWN(self), goto done);
      d_step {
        last = LAST_RECORD;
        EACH(i, EVERYONE, ADD_IF(node[i].listed & last, list, i); ADD_IF(node[i].former & last, former, i));
        present = BIT(self)
      };
      if
      :: elections && (HAS(VOTERS, self) || LEADER.known != LAST_RECORD) -> step = DISCOVER
      :: LEADER.leads -> step = COMMIT
      :: LEADER.leads ->
        choose_node(other, EVERYONE & ~BIT(self));
        choose_machine(other);
        if
        :: IS_DOWN(other) || !MAY_PROMISE(other) -> goto done
        :: else
        fi;
        WHEN(PEER(other).current && !PEER(other).copied, d_step { synchronize(other) }; goto done);
        present = present | BIT(other);
        step = WITNESS
      :: LEADER.serves && records < max_records ->
        if
        :: changes -> choose_node(other, EVERYONE)
        :: other = nodes
        fi;
        step = PROPOSE
      :: LEADER.serves && writes ->
        d_step {
          printf("%d%c proposes a write\n", NAME(self));
          writes--;
          append()
        };
        goto done
      :: faults && (fault_kinds & EARLIER) && LEADER.retired_in && !LEADER.is_back ->
        d_step {
          printf("%d%c is back at the member's address\n", NAME(self));
          faults--;
          LEADER.is_back = 1
        };
        goto done
      :: faults && (fault_kinds & COPY) && !node[self].machine[machines - 1].exists ->
        d_step { copy_directory() };
        goto done
      :: else -> goto done
      fi;
      connect();
      d_step { take_step() };
      do
      :: spared ->
        choose_node(other, highest[spared]);
        spared = spared - BIT(other);
        if
        :: d_step { synchronize(other) }
        :: skip
        fi
      :: else -> break
      od;
done:
      skip;
      end_step()
    }
  od
}
