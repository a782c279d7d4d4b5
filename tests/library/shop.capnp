@0xd3a1f0c47be95a21;
# The calls and questions of the plug-in in shop_calls.cpp and shop_actor.cpp.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("shop");

struct Pay {
  const callName :Text = "shop.pay";
  const callVersion :UInt16 = 1;
  euros @0 :Int64;
  struct Reply { cents @0 :Int64; }
}

struct PayV2 {
  const callName :Text = "shop.pay";
  const callVersion :UInt16 = 2;
  cents @0 :Int64;
  struct Reply { cents @0 :Int64; }
}

struct Reserve {
  const callName :Text = "shop.reserve";
  const callVersion :UInt16 = 1;
  seat @0 :Text;
  struct Reply { timeMs @0 :Int64; }
}

struct Peek {
  const callName :Text = "shop.peek";
  const callVersion :UInt16 = 1;
  const callReadOnly :Bool = true;
  struct Reply {}
}

struct Add {
  const actorName :Text = "till";
  const callName :Text = "add";
  const callVersion :UInt16 = 1;
  amount @0 :Int32;
  struct Reply { sum @0 :Int32; }
}

struct Who {
  const actorName :Text = "till";
  const callName :Text = "who";
  const callVersion :UInt16 = 1;
  struct Reply { name @0 :Text; }
}

struct WhoV2 {
  const actorName :Text = "till";
  const callName :Text = "who";
  const callVersion :UInt16 = 2;
  struct Reply { scheme @0 :Text; }
}

struct Say {
  const actorName :Text = "echo";
  const callName :Text = "say";
  const callVersion :UInt16 = 1;
  text @0 :Text;
  id @1 :Int64;
  struct Reply { text @0 :Text; id @1 :Int64; }
}

# The plug-in does not have this question, although it has the name and the version of Add.
struct OtherAdd {
  const actorName :Text = "till";
  const callName :Text = "add";
  const callVersion :UInt16 = 1;
  amount @0 :Int32;
  struct Reply { sum @0 :Int32; }
}
