#pragma once
/// Reads a request and writes its reply, as Cap'n Proto structs: for request types, and for the questions of custom actors.
///
/// JSON is Cap'n Proto's own (capnp/compat/json.h): 64-bit numbers may be written as text and come back as text, Data is best
/// annotated with $Json.base64, and unknown fields are refused. A request must have passed exact_json.hpp.

#include <capnp/compat/json.h>
#include <capnp/message.h>
#include <capnp/schema.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <algorithm>

#include "cluster/extension/request_type.hpp"

namespace troupe::extension {

inline constexpr int max_request_depth = 32;

inline request_failed unreadable_request(const kj::Exception& error) {
  constexpr std::string_view unknown_field = "Unknown field; name = ";
  std::string why = error.getDescription().cStr();
  if (const auto at = why.find(unknown_field); at != std::string::npos)
    why = "its schema has no field '" + why.substr(at + unknown_field.size()) + "'";
  return {zk::err::marshalling_error, "the request cannot be read: " + why};
}

/// `handle` takes a Request::Reader and a Reply::Builder. A malformed request throws request_failed, wherever the handler came upon it.
template <class Request, class Reply>
class typed_codec {
 public:
  typed_codec() {
    json_.handleByAnnotation<Request>();
    json_.handleByAnnotation<Reply>();
    json_.setRejectUnknownFields(true);
    json_.setMaxNestingDepth(max_request_depth);
  }
  ~typed_codec() noexcept = default;

  static std::string signature() { return name_of<Request>() + " -> " + name_of<Reply>(); }

  /// `request` is the text as a kj::ArrayPtr, or a capnp::JsonValue::Reader.
  template <class Json, class Handler>
  std::string run_json(Json request, const Handler& handle) const try {
    capnp::MallocMessageBuilder in, out;
    auto body = in.initRoot<Request>();
    json_.decode(request, capnp::toDynamic(body));
    auto reply = out.initRoot<Reply>();
    handle(body.asReader(), reply);
    const auto text = json_.encode(reply);
    return {text.cStr(), text.size()};
  } catch (const kj::Exception& error) {
    throw unreadable_request(error);
  }

  template <class Handler>
  std::string run_binary(std::string_view request, const Handler& handle) const try {
    auto words = kj::heapArray<capnp::word>(request.size() / sizeof(capnp::word));  // aligned, as it must be
    std::copy_n(request.begin(), words.asChars().size(), words.asChars().begin());
    capnp::ReaderOptions options;
    // A message that points to the same bytes again and again ends here.
    options.traversalLimitInWords = 1024 + 8 * words.size();
    options.nestingLimit = max_request_depth;
    capnp::FlatArrayMessageReader in(words, options);
    // Each call of a getter would count against that limit, so the handler reads a copy.
    capnp::MallocMessageBuilder checked(static_cast<unsigned>(words.size()));
    checked.setRoot(in.getRoot<Request>());
    capnp::MallocMessageBuilder out;
    handle(checked.getRoot<Request>().asReader(), out.initRoot<Reply>());
    const auto flat = capnp::messageToFlatArray(out);
    return {flat.asChars().begin(), flat.asChars().size()};
  } catch (const kj::Exception& error) {
    throw unreadable_request(error);
  }

 private:
  template <class Struct>
  static std::string name_of() {
    return capnp::Schema::from<Struct>().getProto().getDisplayName().cStr();
  }

  capnp::JsonCodec json_;
};

}  // namespace troupe::extension
