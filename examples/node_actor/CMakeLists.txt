# A plug-in that brings an actor.
troupe_add_plugin(tally tally.cpp ACTORS)
