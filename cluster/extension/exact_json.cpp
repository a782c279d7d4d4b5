#include "cluster/extension/exact_json.hpp"

#include <cmath>
#include <nlohmann/json.hpp>

#include "cluster/extension/request_type.hpp"

namespace troupe::extension {

namespace {

/// It builds no document, so neither deep nesting nor many keys cost more than their bytes.
class exact_json_writer final : public nlohmann::json::json_sax_t {
 public:
  std::string take() { return std::move(out_); }

  bool null() override { return add_item("null"); }
  bool boolean(bool value) override { return add_item(value ? "true" : "false"); }
  bool number_integer(std::int64_t value) override {
    return add_number(static_cast<double>(value), std::to_string(value));
  }
  bool number_unsigned(std::uint64_t value) override {
    return add_number(static_cast<double>(value), std::to_string(value));
  }
  bool number_float(double value, const std::string& digits) override { return add_number(value, digits); }
  bool string(std::string& text) override { return add_string(text); }
  bool binary(binary_t&) override { return false; }
  bool start_object(std::size_t) override { return add_item("{"); }
  bool key(std::string& name) override { return add_string(name) && add(":"); }
  bool end_object() override { return add("}"); }
  bool start_array(std::size_t) override { return add_item("["); }
  bool end_array() override { return add("]"); }

  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception& error) override {
    const std::string_view id_and_text = error.what();
    throw request_failed(zk::err::marshalling_error,
                         "the request cannot be read: " + std::string(id_and_text.substr(id_and_text.find(' ') + 1)));
  }

 private:
  bool add(std::string_view text) {
    out_ += text;
    return true;
  }

  bool add_item(std::string_view text) {
    if (!out_.empty() && !std::string_view("{[:").contains(out_.back())) out_ += ',';
    return add(text);
  }

  /// In this range, a double stands for several integers. Cap'n Proto reads a string exactly, or refuses it for an integer field.
  bool add_number(double value, std::string_view digits) {
    const bool may_be_rounded = std::abs(value) >= 0x1p53 && std::abs(value) <= 0x1p64;
    return may_be_rounded ? add_string(digits) : add_item(digits);
  }

  bool add_string(std::string_view text) {
    add_item("\"");
    for (const char letter : text) {
      if (letter == '"' || letter == '\\') out_ += '\\';
      if (letter == '\0')
        out_ += "\\u0000";  // A raw one would end the input.
      else
        out_ += letter;
    }
    return add("\"");
  }

  std::string out_;
};

}  // namespace

std::string exact_json(std::string_view request) {
  const auto first = request.find_first_not_of(" \t\r\n");
  if (first == request.npos || request[first] != '{') return std::string(request);
  exact_json_writer writer;
  nlohmann::json::sax_parse(request, &writer);
  return writer.take();
}

}  // namespace troupe::extension
