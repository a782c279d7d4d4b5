/* When the configuration files change the voters (cluster/members/file_agreement.cpp). Every file is edited, and may list any voters.
 * A change is one step here; quorum.pml checks that joint consensus makes it safe. */

/* Safeguards */
#define HALF_OF_PRESENT 1 /* the voters that do not agree are not a quorum */
#define NEW_VOTERS 2      /* a quorum of the new voters agrees, or all of them beside only half of the present ones */

#define NO_LOST_WRITE 1 /* here: the voters stay while a quorum of them has the right file */
#define ONE_HISTORY 2   /* here: files that stay the same cause at most one change */
#define NO_PROGRESS 8

hidden byte nodes, left_out, properties;
hidden byte n, agreeing, content, size[16];
byte voters, file[4], next, pick;
bool changed;

c_decl {
  \#include <stdlib.h>
  \#define PARAMETER(key) atoi(getenv(key))
}

#define APPLIES(which) (!(left_out & (which)))
#define CHECK(property, holds, text) if :: (properties & property) && !(holds) -> printf(text); assert(false) :: else fi
#define MAJORITY(ids, of) (2 * size[(ids) & (of)] > size[of])
#define NODES_WITH(list, into) into = 0; for (n : 0 .. nodes - 1) { into = into | (file[n] == list) << n }; skip
#define PRESENT_AGREE (!APPLIES(HALF_OF_PRESENT) || !MAJORITY(~agreeing, voters))
#define NEW_AGREE (!APPLIES(NEW_VOTERS) || (MAJORITY(agreeing, voters) -> MAJORITY(agreeing, pick) : !(pick & ~agreeing)))

init {
  d_step {
    c_code {
      nodes = PARAMETER("nodes");
      left_out = PARAMETER("left_out");
      properties = PARAMETER("properties");
    };
    for (n : 1 .. 15) { size[n] = size[n >> 1] + (n & 1) };
    skip
  };
  atomic {
    select (pick : 1 .. nodes);
    voters = (1 << pick) - 1;
    for (next : 0 .. nodes - 1) {
      select (pick : 1 .. (1 << nodes) - 1);
      file[next] = pick
    };
    pick = 0;
    next = 0
  };
end:
  do
  :: atomic {
    select (next : 0 .. nodes - 1);
    d_step {
      pick = file[next];
      NODES_WITH(pick, agreeing);
      NODES_WITH(voters, content);
      if
      :: pick != voters && PRESENT_AGREE && NEW_AGREE ->
        printf("as bit sets: the files of %d change the voters from %d to %d\n", agreeing, voters, pick);
        CHECK(NO_LOST_WRITE, !MAJORITY(content, voters), "VIOLATION: a minority of wrong files changes the voters\n");
        CHECK(ONE_HISTORY, !changed, "VIOLATION: the membership does not come to rest\n");
        CHECK(NO_PROGRESS, MAJORITY(agreeing, voters), "VIOLATION: none\n");
        voters = pick;
        changed = true
      :: else
      fi;
      pick = 0;
      next = 0
    }
  }
  od
}
