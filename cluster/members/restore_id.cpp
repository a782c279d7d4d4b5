#include "cluster/members/restore_id.hpp"

#include "base/hex.hpp"
#include "base/text.hpp"

namespace troupe::zab {

namespace {

constexpr std::string_view drill_prefix = "drill:";
constexpr std::string_view before_series = "-in-";
constexpr std::string_view before_zxid = "-at-";
constexpr std::string_view before_epoch = "-epoch-";

std::optional<epoch_t> parse_first_epoch(std::string_view text) {
  const auto epoch = parse_integer<epoch_t>(text);
  return epoch <= highest_first_epoch ? epoch : std::nullopt;
}

/// Removes the last part of `text`, if it is exactly what `print` makes of a value.
template <class Parse, class Print>
auto take_part(std::string_view& text, std::string_view label, const Parse& parse, const Print& print) {
  const auto at = text.rfind(label);
  const auto part = at == std::string_view::npos ? std::string_view() : text.substr(at + label.size());
  auto value = parse(part);
  if (value && print(*value) != part) value.reset();
  if (value) text = text.substr(0, at);
  return value;
}

}  // namespace

std::string restore_id::text() const {
  auto out = std::string(drill ? drill_prefix : "") + name;
  if (series) out.append(before_series).append(to_hex_digits(*series));
  if (zxid) out.append(before_zxid).append(to_hex(*zxid));
  if (epoch) out.append(before_epoch).append(std::to_string(*epoch));
  return out;
}

restore_id::restore_id(const std::string& text) : drill(text.starts_with(drill_prefix)) {
  auto rest = std::string_view(text).substr(drill ? drill_prefix.size() : 0);
  epoch = take_part(rest, before_epoch, parse_first_epoch, [](epoch_t part) { return std::to_string(part); });
  zxid = take_part(rest, before_zxid, parse_hex, to_hex);
  if (zxid) series = take_part(rest, before_series, parse_hex_digits, [](auto part) { return to_hex_digits(part); });
  name = rest;
}

bool restore_id::has_malformed_epoch() const { return !epoch && name.find(before_epoch) != std::string::npos; }

}  // namespace troupe::zab
