#include "persistence/backup/repository/manifest.hpp"

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "base/hex.hpp"
#include "base/nesting.hpp"
#include "cluster/members/history_relation.hpp"
#include "persistence/backup/repository/sha256.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup {

namespace {

/// Format 1 has the same fields, and is still read.
constexpr int manifest_format = 2;

zxid_t zxid_in(const nlohmann::json& from, const char* key) {
  const auto zxid = parse_hex(from.at(key).get<std::string>());
  if (!zxid || *zxid < 0) throw std::runtime_error("its '" + std::string(key) + "' is not a zxid");
  return *zxid;
}

constexpr std::size_t number_digits = 16;

std::uint64_t hexadecimal_in(std::string_view text) {
  const auto number = parse_hex_digits(text);
  if (text.size() != number_digits || !number)
    throw std::runtime_error("'" + std::string(text) + "' is not a hexadecimal number of 16 digits");
  return *number;
}

/// One wrong digit in a zxid would make a restore skip transactions. The checksum is of the values, including those that only a later
/// release knows, and not of their order or layout.
std::string manifest_checksum(nlohmann::json fields) {
  fields.erase("checksum");
  sha256 sum;
  sum.add(fields.dump());
  return sum.text().substr(0, number_digits);
}

}  // namespace

std::string log_piece::name() const {
  return series_prefix(series) + to_hex_digits(static_cast<std::uint64_t>(after), number_digits) + "-" +
         to_hex_digits(static_cast<std::uint64_t>(last), number_digits) + ".log";
}

std::optional<log_piece> parse_log_name(std::string_view file) {
  constexpr std::size_t length = 16 + 1 + 16 + 4;
  const auto series = series_of(file);
  file = without_series(file);
  if (file.size() != length || file[16] != '-' || !file.ends_with(".log")) return {};
  try {
    const log_piece out{static_cast<zxid_t>(hexadecimal_in(file.substr(0, 16))),
                        static_cast<zxid_t>(hexadecimal_in(file.substr(17, 16))), series};
    return out.after >= 0 && out.after < out.last ? std::optional(out) : std::nullopt;
  } catch (const std::runtime_error&) {
    return {};
  }
}

std::vector<log_piece> pieces_after(zxid_t zxid, std::vector<log_piece> all) {
  // Of several that lead on from one place, the one that leads furthest within its history comes first.
  std::sort(all.begin(), all.end(),
            [](const auto& a, const auto& b) { return a.after != b.after ? a.after < b.after : a.last > b.last; });
  std::vector<log_piece> out;
  for (const auto& piece : all) {
    if (piece.after > zxid) break;
    if (piece.last <= zxid) continue;
    out.push_back(piece);
    zxid = piece.last;
  }
  return out;
}

std::string name_of(epoch_t epoch, zxid_t last) {
  char text[32];
  std::snprintf(text, sizeof text, "%08x-%016llx", epoch, static_cast<unsigned long long>(last));
  return text;
}

std::string to_json(const manifest& m) {
  nlohmann::ordered_json out;
  out["format"] = manifest_format;
  out["level"] = m.level;
  out["name"] = m.name;
  out["source"] = m.source;
  out["ensemble"] = m.ensemble;
  out["taken"] = m.taken_ms;
  out["epoch"] = m.epoch;
  out["checkpoint"] = persistence::zxid_text(m.checkpoint);
  out["checkpoint-time"] = m.checkpoint_ms;
  out["last"] = persistence::zxid_text(m.last);
  out["last-time"] = m.last_ms;
  out["rows"] = m.rows;
  out["records"] = m.records;
  out["digest"] = to_hex_digits(m.digest, number_digits);
  out["bytes"] = m.bytes;
  out["sha256"] = m.sha256;
  if (!m.key.empty()) out["key"] = m.key;
  if (!m.timeline.empty()) out["timeline"] = m.timeline;
  if (m.history.id != 0) out["history"] = m.history.text();
  if (m.instance != 0) out["instance"] = to_hex_digits(m.instance, number_digits);
  if (!m.epochs.empty()) out["epochs"] = zab::epochs_text(m.epochs);
  for (const auto& parent : m.parents)
    out["parents"].push_back({{"series", parent.series}, {"last", persistence::zxid_text(parent.last)}});
  if (!m.members.empty()) out["members"] = m.members;
  out["checksum"] = manifest_checksum(nlohmann::json::parse(out.dump()));
  return out.dump(2) + "\n";
}

manifest parse_manifest(std::string_view text) {
  if (is_nested_too_deeply(text)) throw std::runtime_error(std::string("the manifest ") + nesting_refusal);
  try {
    const auto in = nlohmann::json::parse(text);
    // Earlier releases write no checksum. It is checked first, because a wrong digit would pass for a newer format.
    if (in.contains("checksum") && in.at("checksum").get<std::string>() != manifest_checksum(in))
      throw std::runtime_error(
          "the manifest is corrupted: its checksum is wrong; use another backup, and take a new one");
    if (in.at("format").get<int>() > manifest_format || in.value("level", 0) > known_level)
      throw newer_format("the file has a newer format; use the release of Troupe that wrote it, or a later one");
    manifest m;
    m.name = in.at("name").get<std::string>();
    m.source = in.at("source").get<std::string>();
    m.ensemble = in.at("ensemble").get<std::string>();
    m.taken_ms = in.at("taken").get<std::int64_t>();
    m.epoch = in.at("epoch").get<epoch_t>();
    m.checkpoint = zxid_in(in, "checkpoint");
    m.checkpoint_ms = in.at("checkpoint-time").get<std::int64_t>();
    m.last = zxid_in(in, "last");
    m.last_ms = in.at("last-time").get<std::int64_t>();
    m.rows = in.at("rows").get<std::uint64_t>();
    m.records = in.at("records").get<std::uint64_t>();
    m.digest = hexadecimal_in(in.at("digest").get<std::string>());
    m.bytes = in.at("bytes").get<std::uint64_t>();
    m.sha256 = in.at("sha256").get<std::string>();
    m.key = in.value("key", "");
    m.timeline = in.value("timeline", "");
    if (in.contains("history")) {
      const auto history = zab::parse_history_identity(in.at("history").get<std::string>());
      if (!history) throw std::runtime_error("its 'history' is malformed");
      m.history = *history;
    }
    if (in.contains("instance")) m.instance = hexadecimal_in(in.at("instance").get<std::string>());
    const auto epochs = zab::parse_epochs(in.value("epochs", ""));
    if (!epochs) throw std::runtime_error("its 'epochs' is malformed");
    m.epochs = *epochs;
    for (const auto& parent : in.value("parents", nlohmann::json::array()))
      m.parents.push_back({parent.at("series").get<series_id>(), zxid_in(parent, "last")});
    m.members = in.value("members", member_addresses{});
    m.level = in.value("level", first_level);
    return m;
  } catch (const nlohmann::json::exception& e) {
    throw std::runtime_error(std::string("the file is not a backup manifest: ") + e.what());
  }
}

std::string to_json(const test_record& p) {
  nlohmann::ordered_json out;
  out["proven"] = p.verified_ms;
  out["name"] = p.name;
  out["last"] = persistence::zxid_text(p.last);
  if (p.failed_ms != 0) out["failed"] = p.failed_ms;
  return out.dump(2) + "\n";
}

std::optional<test_record> parse_test_record(std::string_view text) {
  try {
    const auto in = nlohmann::json::parse(text);
    return test_record{in.at("proven").get<std::int64_t>(), in.at("name").get<std::string>(), zxid_in(in, "last"),
                       in.value("failed", std::int64_t{0})};
  } catch (const std::exception&) {
    return {};
  }
}

}  // namespace troupe::backup
