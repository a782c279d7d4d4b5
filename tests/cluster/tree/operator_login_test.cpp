#include "cluster/tree/operator_login.hpp"

#include <doctest/doctest.h>

using troupe::tree::operator_challenges;
using troupe::tree::operator_proof;

TEST_CASE("an operator's proof is good once, and only at the node that gave the challenge") {
  operator_challenges node;
  const auto challenge = node.issue("node");
  const auto proof = operator_proof("token", challenge).value();
  CHECK(proof.find("token") == std::string::npos);
  CHECK_FALSE(operator_challenges().accept(proof, "other node", {"token"}));
  CHECK_FALSE(node.accept(challenge, "node", {"token"}));
  CHECK_FALSE(node.accept(operator_proof("wrong", challenge).value(), "node", {"token"}));
  CHECK(node.accept(proof, "node", {"alternative", "token"}));
  CHECK_FALSE(node.accept(proof, "node", {"token"}));
}

TEST_CASE("a node that has forgotten a used challenge does not accept it again") {
  operator_challenges node;
  const auto first = operator_proof("token", node.issue("node")).value();
  CHECK(node.accept(first, "node", {"token"}));
  for (std::size_t i = 0; i < operator_challenges::max_used; ++i) {
    REQUIRE(node.accept(operator_proof("token", node.issue("node")).value(), "node", {"token"}));
    REQUIRE_FALSE(node.accept(first, "node", {"token"}));
  }
}

TEST_CASE("an answer that is not a challenge gets no proof, and the token is not one") {
  CHECK_FALSE(operator_proof("token", "").has_value());
  CHECK_FALSE(operator_proof("token", "anything else").has_value());
  CHECK_FALSE(operator_challenges().accept("token", "node", {"token"}));
}
