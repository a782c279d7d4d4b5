#pragma once
/// Calls a request type, or asks a custom actor, with the Cap'n Proto structs of its schema (schema/declared_request.hpp).
///
///     client::typed_call<app::Vote> vote;
///     vote->setCandidate("ann");
///     const auto votes = zk.call(vote)->getVotes();

#include <capnp/generated-header-support.h>
#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "client/core/failure.hpp"
#include "client/core/values.hpp"
#include "schema/declared_request.hpp"
#include "schema/request_tag.hpp"

namespace troupe::client {

/// `->` leads to the setters of the request.
template <class Request, class Reply>
class typed_message {
 public:
  typename Request::Builder* operator->() { return &root_; }

 protected:
  std::string bytes(std::uint16_t version) const {
    // A builder keeps the room of each text or list that was replaced. A copy has only the present values.
    capnp::MallocMessageBuilder compact;
    compact.setRoot(root_.asReader());
    return tagged_request(compact, {capnp::typeId<Request>(), capnp::typeId<Reply>(), version});
  }

 private:
  std::unique_ptr<capnp::MallocMessageBuilder> message_ = std::make_unique<capnp::MallocMessageBuilder>();
  typename Request::Builder root_ = message_->template initRoot<Request>();
};

/// The call fails with UNIMPLEMENTED, and changes nothing, if the handler has other structs.
template <class Request, class Reply = typename Request::Reply>
class typed_call : public typed_message<Request, Reply> {
 public:
  typed_call()
    requires declared::call<Request>
      : typed_call(declared::name<Request>(), declared::version<Request>()) {}
  /// For a request that does not declare its name. The arguments are those of client::call. Without a version, the node chooses the one
  /// with these structs.
  explicit typed_call(std::string type, std::uint16_t version = 0) : call_{std::move(type), {}, version} {}

  call encoded() const {
    auto out = call_;
    out.request = this->bytes(out.version);
    return out;
  }

 private:
  call call_;
};

template <class Question>
class typed_ask : public typed_message<Question, typename Question::Reply> {
  static_assert(declared::question<Question>, "a question declares the constants actorName, callName and callVersion");

 public:
  explicit typed_ask(std::string actor) : actor_(std::move(actor)) {}
  typed_ask() : typed_ask(Question::ACTOR_NAME.get().cStr()) {}

  ask encoded() const { return {actor_, this->bytes(declared::version<Question>())}; }

 private:
  std::string actor_;
};

/// `->` leads to the getters of the reply. Texts and lists stay valid while a copy of this object exists. Reading a reply that is
/// not a Cap'n Proto message throws kj::Exception.
template <class Reply>
class typed_reply {
 public:
  explicit typed_reply(const reply& encoded)
      : message_(std::make_shared<message>(encoded.bytes)), zxid_(encoded.zxid) {}

  const typename Reply::Reader* operator->() const { return &message_->root; }
  zxid_t zxid() const { return zxid_; }

 private:
  struct message {
    explicit message(const std::string& bytes) : words(aligned_copy(bytes)) {}
    kj::Array<capnp::word> words;
    // Each call of a getter counts against the traversal limit, and a client trusts its nodes.
    capnp::FlatArrayMessageReader reader{words, {.traversalLimitInWords = INT64_MAX}};
    typename Reply::Reader root = reader.template getRoot<Reply>();
  };

  static kj::Array<capnp::word> aligned_copy(const std::string& bytes) {
    auto words = kj::heapArray<capnp::word>(bytes.size() / sizeof(capnp::word));
    std::copy_n(bytes.data(), words.asChars().size(), words.asChars().begin());
    return words;
  }

  std::shared_ptr<const message> message_;
  zxid_t zxid_;
};

/// The reply to a typed_ask. An actor without typed questions answers any bytes, so the answer names its struct too.
template <class Reply>
class typed_answer : public typed_reply<Reply> {
 public:
  explicit typed_answer(const reply& encoded) : typed_reply<Reply>(checked(encoded)) {}

 private:
  static const reply& checked(const reply& encoded) {
    std::string_view bytes = encoded.bytes;
    if (take_struct_id(bytes) == capnp::typeId<Reply>()) return encoded;  // NOLINT(bugprone-return-const-ref-*)
    throw failure(static_cast<std::int32_t>(zk::err::system_error), "ask", {},
                  "the actor's answer is not the reply of this typed_ask: let the actor answer with troupe::questions");
  }
};

}  // namespace troupe::client
