#pragma once
/// The typed questions that a custom actor answers. Each is a Cap'n Proto struct that declares itself (schema/declared_request.hpp).
///
///     return {troupe::questions().on<Count>([this](Count::Reader question, Count::Reply::Builder reply) { ... })};
///
/// A question comes from a client::typed_ask, or as JSON with one member: {"count": {"path": "/a"}}, or {"count@2": ...} for a version.
/// It is all in this header, because a plug-in links to no library of the node.

#include <type_traits>

#include "actors/extension/refusal.hpp"
#include "cluster/extension/exact_json.hpp"
#include "cluster/extension/typed_codec.hpp"
#include "schema/declared_request.hpp"
#include "schema/request_tag.hpp"

namespace troupe {

class questions {
 public:
  /// `handle` takes a Question::Reader, a Question::Reply::Builder and optionally the `asked`, which has the caller's identities.
  /// Throws std::invalid_argument for a second question of the same name and version.
  template <declared::question Question, class Handler>
  questions& on(Handler handle) {
    using reader = typename Question::Reader;
    using reply = typename Question::Reply;
    using codec = extension::typed_codec<Question, reply>;
    const auto shared_codec = std::make_shared<const codec>();
    auto run = [shared_codec, handle = std::move(handle)](const asked& from, const encoded& question) mutable {
      const auto with_caller = [&](reader in, typename reply::Builder out) {
        if constexpr (std::is_invocable_v<Handler&, reader, typename reply::Builder, const asked&>)
          handle(in, out, from);
        else
          handle(in, out);
      };
      return question.json ? shared_codec->run_json(*question.json, with_caller)
                           : shared_codec->run_binary(question.binary, with_caller);
    };
    return add({declared::name<Question>(),
                {capnp::typeId<Question>(), capnp::typeId<reply>(), declared::version<Question>()},
                codec::signature(),
                std::move(run)});
  }

  /// Throws extension::request_failed for a question that is malformed or unknown, and what the handler throws.
  std::string answer(const asked& from) const {
    return answer_exact({from.session, from.who, extension::exact_json(from.bytes)});
  }

  /// The handler of `asked` in a CAF behavior.
  caf::expected<answered> operator()(const asked& from) const {
    return answer_or_refuse([&] { return answer(from); });
  }

 private:
  friend class view;

  struct encoded {
    std::string_view binary{};
    std::optional<capnp::JsonValue::Reader> json{};
  };
  struct entry {
    std::string name;
    request_tag tag;
    std::string signature;
    std::function<std::string(const asked&, const encoded&)> run;

    std::string versioned_name() const { return name + "@" + std::to_string(tag.version); }
  };

  questions& add(entry added) {
    for (const auto& known : known_)
      if (known.versioned_name() == added.versioned_name())
        throw std::invalid_argument("the question '" + added.versioned_name() + "' has two handlers");
    known_.push_back(std::move(added));
    return *this;
  }

  /// For a question that has passed exact_json.
  std::string answer_exact(const asked& from) const {
    std::string_view message = from.bytes;
    const auto tag = take_request_tag(message);
    if (tag.request == 0) return answer_json(from);
    for (const auto& known : known_) {
      if (known.tag.request != tag.request || known.tag.reply != tag.reply || known.tag.version != tag.version)
        continue;
      auto bytes = known.run(from, {.binary = message});
      append_struct_id(bytes, tag.reply);
      return bytes;
    }
    throw failure(zk::err::unimplemented,
                  "the actor has no question of version " + std::to_string(tag.version) +
                      " with the caller's structs: build the caller and the plug-in from the same schema");
  }

  std::string answer_json(const asked& from) const {
    const std::string expected = R"(a question is a typed_ask, or JSON with one member, as in {"NAME": {...}})";
    capnp::MallocMessageBuilder message;
    auto json = message.initRoot<capnp::JsonValue>();
    try {
      capnp::JsonCodec parser;
      parser.setMaxNestingDepth(extension::max_request_depth + 1);
      parser.decodeRaw(kj::arrayPtr(from.bytes.data(), from.bytes.size()), json);
    } catch (const kj::Exception& error) {
      throw failure(zk::err::marshalling_error, extension::unreadable_request(error).what() + ("; " + expected));
    }
    if (!json.isObject() || json.getObject().size() != 1) throw failure(zk::err::marshalling_error, expected);
    const auto member = json.asReader().getObject()[0];
    return find({member.getName().begin(), member.getName().size()}).run(from, {.json = member.getValue()});
  }

  const entry& find(const std::string& name) const {
    const entry* found = nullptr;
    for (const auto& known : known_) {
      if (name != known.name && name != known.versioned_name()) continue;
      if (found != nullptr)
        throw failure(zk::err::unimplemented, "the question '" + name + "' has several versions: name one of them");
      found = &known;
    }
    if (found == nullptr) throw failure(zk::err::unimplemented, "the actor has no question of that name and version");
    return *found;
  }

  extension::request_failed failure(zk::err code, const std::string& why) const {
    std::string list;
    for (const auto& known : known_)
      list += (list.empty() ? "" : ", ") + known.versioned_name() + " (" + known.signature + ")";
    return {code, why + ". The actor answers " + (list.empty() ? "no question" : list)};
  }

  std::vector<entry> known_;
};

}  // namespace troupe
