#include "persistence/backup/operations/restore_id.hpp"

#include <charconv>

#include "base/hex.hpp"
#include "cluster/backup/drill_mark.hpp"
#include "persistence/backup/operations/new_timeline.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view before_series = "-in-";
constexpr std::string_view before_zxid = "-at-";
constexpr std::string_view before_epoch = "-epoch-";

std::optional<epoch_t> parse_first_epoch(std::string_view text) {
  epoch_t epoch = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), epoch);
  if (parsed.ec != std::errc{} || epoch > highest_first_epoch) return std::nullopt;
  return epoch;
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

restore_id parse_restore_id(std::string_view text) {
  restore_id id{.drill = is_drill(text)};
  auto rest = text.substr(id.drill ? drill_prefix.size() : 0);
  id.epoch = take_part(rest, before_epoch, parse_first_epoch, [](epoch_t epoch) { return std::to_string(epoch); });
  if (!id.epoch && rest.find(before_epoch) != std::string_view::npos)
    throw invalid_request("the restore id " + std::string(text) +
                          " has no valid epoch; copy it from the first command's output");
  id.zxid = take_part(rest, before_zxid, parse_hex, [](zxid_t zxid) { return to_hex(zxid); });
  if (id.zxid)
    id.series = take_part(rest, before_series, parse_hex_digits, [](auto series) { return to_hex_digits(series); });
  id.name = rest;
  return id;
}

}  // namespace troupe::backup
